; Conclave certificate, form 4: why runs end, for every number of nodes
; model: chang-roberts
; parameters: 
; property: termination
(set-logic ALL)
(declare-datatypes ((|type chang_roberts.Status| 0)) (((|type chang_roberts.Status.NONPARTICIPANT|) (|type chang_roberts.Status.PARTICIPANT|) (|type chang_roberts.Status.LEADER|))))
(declare-fun n () Int)
(declare-fun nobody () Int)
(declare-fun self.hangs_left () Int)
(declare-fun self.identity (Int) Int)
(declare-fun self.net (Int Int Int) Int)
(declare-fun |owner of self.identity| (Int) Int)
(declare-fun self.status (Int) |type chang_roberts.Status|)
(declare-fun i!45 () Int)
(declare-fun |has_yet_to_stand i| () Int)
(declare-fun |has_yet_to_come_by i| () Int)
(declare-fun |has_yet_to_come_by j| () Int)
(declare-fun candidate!48 () Int)
(declare-fun i!46 () Int)
(declare-fun sender!47 () Int)
(declare-fun v1.1 () Int)
(declare-fun v1.2 () Int)
(declare-fun v1.3 () Int)
(declare-fun v2.3 () Int)
(declare-fun v2.2 () Int)
(declare-fun v2.1 () Int)
(declare-fun v3.4 () Int)
(declare-fun v3.1 () Int)
(declare-fun v3.3 () Int)
(declare-fun v3.6 () Int)
(declare-fun v3.5 () Int)
(declare-fun v3.2 () Int)
(declare-fun v4.1 () Int)
(declare-fun v6.4 () Int)
(declare-fun v6.3 () Int)
(declare-fun v6.2 () Int)
(declare-fun v6.1 () Int)
(define-fun |lemma 1| () Bool
(forall ((v1.1 Int) (v1.2 Int) (v1.3 Int))
  (let ((a!1 (ite (< (+ v1.1 1) 0)
                  (+ (+ v1.1 1) n)
                  (ite (< (+ v1.1 1) n) (+ v1.1 1) (- (+ v1.1 1) n)))))
  (let ((a!2 (=> (and (<= 1 v1.3)
                      (< v1.3 (+ n 1))
                      (> (self.net v1.1 v1.2 v1.3) 0))
                 (= v1.2 a!1))))
    (=> (and (<= 0 v1.1) (< v1.1 n)) (=> (and (<= 0 v1.2) (< v1.2 n)) a!2))))))
(define-fun |lemma 2| () Bool
(forall ((v2.1 Int) (v2.2 Int) (v2.3 Int))
  (let ((a!1 (=> (and (<= 0 v2.3) (< v2.3 n))
                 (<= (self.net v2.1 v2.2 (self.identity v2.3)) 1))))
    (=> (and (<= 0 v2.1) (< v2.1 n)) (=> (and (<= 0 v2.2) (< v2.2 n)) a!1)))))
(define-fun |lemma 3| () Bool
(forall ((v3.1 Int) (v3.2 Int) (v3.3 Int) (v3.4 Int) (v3.5 Int) (v3.6 Int))
  (let ((a!1 (=> (and (<= 1 v3.6)
                      (< v3.6 (+ n 1))
                      (> (self.net v3.4 v3.5 v3.6) 0))
                 (=> (and (= v3.3 v3.6) (> v3.3 0)) (= v3.1 v3.4)))))
  (let ((a!2 (=> (and (<= 0 v3.4) (< v3.4 n))
                 (=> (and (<= 0 v3.5) (< v3.5 n)) a!1))))
  (let ((a!3 (=> (and (<= 1 v3.3)
                      (< v3.3 (+ n 1))
                      (> (self.net v3.1 v3.2 v3.3) 0))
                 a!2)))
    (=> (and (<= 0 v3.1) (< v3.1 n)) (=> (and (<= 0 v3.2) (< v3.2 n)) a!3)))))))
(define-fun |lemma 4| () Bool
(forall ((v4.1 Int))
  (let ((a!1 (exists ((v4.2 Int) (v4.3 Int) (v4.4 Int))
               (! (and (<= 0 v4.2)
                       (< v4.2 n)
                       (exists ((v4.5 Int) (v4.6 Int))
                         (! (let ((a!1 (exists ((v4.7 Int))
                                         (and (<= 1 v4.7)
                                              (< v4.7 (+ n 1))
                                              (> (self.net v4.2 v4.5 v4.7) 0)
                                              (= v4.7 n)))))
                              (and (<= 0 v4.5) (< v4.5 n) a!1))
                            :pattern ((self.net v4.2 v4.5 v4.6)))))
                  :pattern ((self.net v4.2 v4.3 v4.4))))))
  (let ((a!2 (or (not (= (self.status v4.1)
                         |type chang_roberts.Status.PARTICIPANT|))
                 a!1)))
  (let ((a!3 (=> (and (= (self.identity v4.1) n)) a!2)))
    (=> (and (<= 0 v4.1) (< v4.1 n)) a!3))))))
(define-fun |lemma 5| () Bool
(exists ((v5.1 Int)) (and (<= 0 v5.1) (< v5.1 n) (= (self.identity v5.1) n))))
(define-fun |lemma 6| () Bool
(forall ((v6.1 Int) (v6.2 Int) (v6.3 Int) (v6.4 Int))
  (let ((a!1 (=> (and (= v6.3 (self.identity v6.4)))
                 (= (self.status v6.4) |type chang_roberts.Status.PARTICIPANT|))))
  (let ((a!2 (=> (and (<= 1 v6.3)
                      (< v6.3 (+ n 1))
                      (> (self.net v6.1 v6.2 v6.3) 0))
                 (=> (and (<= 0 v6.4) (< v6.4 n)) a!1))))
    (=> (and (<= 0 v6.1) (< v6.1 n)) (=> (and (<= 0 v6.2) (< v6.2 n)) a!2))))))
(push 1)
(echo "stand does not raise: Node i has not taken part yet.")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!45)
     (< i!45 n)
     true
     (not false)
     (= (self.status i!45) |type chang_roberts.Status.NONPARTICIPANT|)))
(assert (let ((a!1 (exists ((v0.1 Int))
             (and (<= 0 v0.1)
                  (< v0.1 n)
                  (= (self.status v0.1) |type chang_roberts.Status.LEADER|)))))
  (not a!1)))
(assert (and (<= 0 |has_yet_to_stand i|) (< |has_yet_to_stand i| n)))
(assert (let ((a!1 (= (ite (and true (= i!45 |has_yet_to_stand i|))
                   |type chang_roberts.Status.PARTICIPANT|
                   (self.status |has_yet_to_stand i|))
              |type chang_roberts.Status.NONPARTICIPANT|)))
  (and (not (= (self.status |has_yet_to_stand i|)
               |type chang_roberts.Status.NONPARTICIPANT|))
       a!1)))
(check-sat)
(pop 1)
(push 1)
(echo "stand does not raise: The identity of i is on its way to j, or to a node before j.")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!45)
     (< i!45 n)
     true
     (not false)
     (= (self.status i!45) |type chang_roberts.Status.NONPARTICIPANT|)))
(assert (let ((a!1 (exists ((v0.1 Int))
             (and (<= 0 v0.1)
                  (< v0.1 n)
                  (= (self.status v0.1) |type chang_roberts.Status.LEADER|)))))
  (not a!1)))
(assert (forall ((v0.1 Int))
  (let ((a!1 (= (ite (and true (= i!45 v0.1))
                     |type chang_roberts.Status.PARTICIPANT|
                     (self.status v0.1))
                |type chang_roberts.Status.NONPARTICIPANT|)))
    (=> (and (<= 0 v0.1) (< v0.1 n))
        (= (= (self.status v0.1) |type chang_roberts.Status.NONPARTICIPANT|)
           a!1)))))
(assert (and (<= 0 |has_yet_to_come_by i|) (< |has_yet_to_come_by i| n)))
(assert (and (<= 0 |has_yet_to_come_by j|) (< |has_yet_to_come_by j| n)))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- |has_yet_to_come_by j|
                                                             v0.2)
                                                          0)
                                                       (+ (- |has_yet_to_come_by j|
                                                             v0.2)
                                                          n)
                                                       (ite (< (- |has_yet_to_come_by j|
                                                                  v0.2)
                                                               n)
                                                            (- |has_yet_to_come_by j|
                                                               v0.2)
                                                            (- (- |has_yet_to_come_by j|
                                                                  v0.2)
                                                               n))))
                                             (a!2 (ite (< (- |has_yet_to_come_by i|
                                                             v0.2)
                                                          0)
                                                       (+ (- |has_yet_to_come_by i|
                                                             v0.2)
                                                          n)
                                                       (ite (< (- |has_yet_to_come_by i|
                                                                  v0.2)
                                                               n)
                                                            (- |has_yet_to_come_by i|
                                                               v0.2)
                                                            (- (- |has_yet_to_come_by i|
                                                                  v0.2)
                                                               n)))))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              (and (= v0.3
                                                      (self.identity |has_yet_to_come_by i|))
                                                   (<= a!1 a!2)))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (ite (< (+ i!45 1) 0)
                                                       (+ (+ i!45 1) n)
                                                       (ite (< (+ i!45 1) n)
                                                            (+ i!45 1)
                                                            (- (+ i!45 1) n))))
                                             (a!3 (ite (< (- |has_yet_to_come_by j|
                                                             v0.5)
                                                          0)
                                                       (+ (- |has_yet_to_come_by j|
                                                             v0.5)
                                                          n)
                                                       (ite (< (- |has_yet_to_come_by j|
                                                                  v0.5)
                                                               n)
                                                            (- |has_yet_to_come_by j|
                                                               v0.5)
                                                            (- (- |has_yet_to_come_by j|
                                                                  v0.5)
                                                               n))))
                                             (a!4 (ite (< (- |has_yet_to_come_by i|
                                                             v0.5)
                                                          0)
                                                       (+ (- |has_yet_to_come_by i|
                                                             v0.5)
                                                          n)
                                                       (ite (< (- |has_yet_to_come_by i|
                                                                  v0.5)
                                                               n)
                                                            (- |has_yet_to_come_by i|
                                                               v0.5)
                                                            (- (- |has_yet_to_come_by i|
                                                                  v0.5)
                                                               n)))))
                                       (let ((a!2 (ite (and true
                                                            true
                                                            true
                                                            (= i!45 v0.4)
                                                            (= a!1 v0.5)
                                                            (= (self.identity i!45)
                                                               v0.6))
                                                       (+ (self.net i!45
                                                                    a!1
                                                                    (self.identity i!45))
                                                          1)
                                                       (self.net v0.4 v0.5 v0.6))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> a!2 0)
                                              (and (= v0.6
                                                      (self.identity |has_yet_to_come_by i|))
                                                   (<= a!3 a!4))))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (and (not a!1) a!2)))
(check-sat)
(pop 1)
(push 1)
(echo "stand lowers a measure of its own nodes")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!45)
     (< i!45 n)
     true
     (not false)
     (= (self.status i!45) |type chang_roberts.Status.NONPARTICIPANT|)))
(assert (let ((a!1 (exists ((v0.1 Int))
             (and (<= 0 v0.1)
                  (< v0.1 n)
                  (= (self.status v0.1) |type chang_roberts.Status.LEADER|)))))
  (not a!1)))
(assert (=> (and (<= 0 i!45) (< i!45 n))
    (=> (= (self.status i!45) |type chang_roberts.Status.NONPARTICIPANT|)
        (= |type chang_roberts.Status.PARTICIPANT|
           |type chang_roberts.Status.NONPARTICIPANT|))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- i!45 v0.2) 0)
                                                       (+ (- i!45 v0.2) n)
                                                       (ite (< (- i!45 v0.2) n)
                                                            (- i!45 v0.2)
                                                            (- (- i!45 v0.2) n)))))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              (and (= v0.3 (self.identity i!45))
                                                   (<= a!1 a!1)))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (ite (< (+ i!45 1) 0)
                                                       (+ (+ i!45 1) n)
                                                       (ite (< (+ i!45 1) n)
                                                            (+ i!45 1)
                                                            (- (+ i!45 1) n))))
                                             (a!3 (ite (< (- i!45 v0.5) 0)
                                                       (+ (- i!45 v0.5) n)
                                                       (ite (< (- i!45 v0.5) n)
                                                            (- i!45 v0.5)
                                                            (- (- i!45 v0.5) n)))))
                                       (let ((a!2 (ite (and true
                                                            true
                                                            true
                                                            (= i!45 v0.4)
                                                            (= a!1 v0.5)
                                                            (= (self.identity i!45)
                                                               v0.6))
                                                       (+ (self.net i!45
                                                                    a!1
                                                                    (self.identity i!45))
                                                          1)
                                                       (self.net v0.4 v0.5 v0.6))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> a!2 0)
                                              (and (= v0.6 (self.identity i!45))
                                                   (<= a!3 a!3))))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (=> (and (and (<= 0 i!45) (< i!45 n)) (and (<= 0 i!45) (< i!45 n)))
      (=> a!1 a!2))))
(check-sat)
(pop 1)
(push 1)
(echo "on_identity does not raise: Node i has not taken part yet.")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!46)
     (< i!46 n)
     (<= 0 sender!47)
     (< sender!47 n)
     (<= 1 candidate!48)
     (< candidate!48 (+ n 1))
     (> (self.net sender!47 i!46 candidate!48) 0)
     true
     (not false)))
(assert (let ((a!1 (exists ((v0.1 Int))
             (and (<= 0 v0.1)
                  (< v0.1 n)
                  (= (self.status v0.1) |type chang_roberts.Status.LEADER|)))))
  (not a!1)))
(assert (and (<= 0 |has_yet_to_stand i|) (< |has_yet_to_stand i| n)))
(assert (let ((a!1 (and true (not (= candidate!48 (self.identity i!46)))))
      (a!3 (and (and true (= candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!7 (and (and true (= candidate!48 (self.identity i!46)))
                (= i!46 |has_yet_to_stand i|))))
(let ((a!2 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!6 (and (and a!1 (> candidate!48 (self.identity i!46)))
                (= i!46 |has_yet_to_stand i|))))
(let ((a!4 (= (ite a!2
                   |type chang_roberts.Status.PARTICIPANT|
                   (ite a!3
                        |type chang_roberts.Status.LEADER|
                        (self.status i!46)))
              |type chang_roberts.Status.NONPARTICIPANT|)))
(let ((a!5 (and a!1
                (not (> candidate!48 (self.identity i!46)))
                a!4
                (= i!46 |has_yet_to_stand i|))))
(let ((a!8 (ite a!5
                |type chang_roberts.Status.PARTICIPANT|
                (ite a!6
                     |type chang_roberts.Status.PARTICIPANT|
                     (ite a!7
                          |type chang_roberts.Status.LEADER|
                          (self.status |has_yet_to_stand i|))))))
  (and (not (= (self.status |has_yet_to_stand i|)
               |type chang_roberts.Status.NONPARTICIPANT|))
       (= a!8 |type chang_roberts.Status.NONPARTICIPANT|))))))))
(check-sat)
(pop 1)
(push 1)
(echo "on_identity does not raise: The identity of i is on its way to j, or to a node before j.")
(assert |lemma 1|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!46)
     (< i!46 n)
     (<= 0 sender!47)
     (< sender!47 n)
     (<= 1 candidate!48)
     (< candidate!48 (+ n 1))
     (> (self.net sender!47 i!46 candidate!48) 0)
     true
     (not false)))
(assert (let ((a!1 (exists ((v0.1 Int))
             (and (<= 0 v0.1)
                  (< v0.1 n)
                  (= (self.status v0.1) |type chang_roberts.Status.LEADER|)))))
  (not a!1)))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and true (not (= candidate!48 (self.identity i!46)))))
        (a!3 (and (and true (= candidate!48 (self.identity i!46)))
                  (= i!46 i!46)))
        (a!7 (and (and true (= candidate!48 (self.identity i!46)))
                  (= i!46 v0.1))))
  (let ((a!2 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 i!46)))
        (a!6 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 v0.1))))
  (let ((a!4 (= (ite a!2
                     |type chang_roberts.Status.PARTICIPANT|
                     (ite a!3
                          |type chang_roberts.Status.LEADER|
                          (self.status i!46)))
                |type chang_roberts.Status.NONPARTICIPANT|)))
  (let ((a!5 (and a!1
                  (not (> candidate!48 (self.identity i!46)))
                  a!4
                  (= i!46 v0.1))))
  (let ((a!8 (ite a!5
                  |type chang_roberts.Status.PARTICIPANT|
                  (ite a!6
                       |type chang_roberts.Status.PARTICIPANT|
                       (ite a!7
                            |type chang_roberts.Status.LEADER|
                            (self.status v0.1))))))
    (=> (and (<= 0 v0.1) (< v0.1 n))
        (= (= (self.status v0.1) |type chang_roberts.Status.NONPARTICIPANT|)
           (= a!8 |type chang_roberts.Status.NONPARTICIPANT|))))))))))
(assert (and (<= 0 |has_yet_to_come_by i|) (< |has_yet_to_come_by i| n)))
(assert (and (<= 0 |has_yet_to_come_by j|) (< |has_yet_to_come_by j| n)))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- |has_yet_to_come_by j|
                                                             v0.2)
                                                          0)
                                                       (+ (- |has_yet_to_come_by j|
                                                             v0.2)
                                                          n)
                                                       (ite (< (- |has_yet_to_come_by j|
                                                                  v0.2)
                                                               n)
                                                            (- |has_yet_to_come_by j|
                                                               v0.2)
                                                            (- (- |has_yet_to_come_by j|
                                                                  v0.2)
                                                               n))))
                                             (a!2 (ite (< (- |has_yet_to_come_by i|
                                                             v0.2)
                                                          0)
                                                       (+ (- |has_yet_to_come_by i|
                                                             v0.2)
                                                          n)
                                                       (ite (< (- |has_yet_to_come_by i|
                                                                  v0.2)
                                                               n)
                                                            (- |has_yet_to_come_by i|
                                                               v0.2)
                                                            (- (- |has_yet_to_come_by i|
                                                                  v0.2)
                                                               n)))))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              (and (= v0.3
                                                      (self.identity |has_yet_to_come_by i|))
                                                   (<= a!1 a!2)))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (ite (and true
                                                            (= candidate!48
                                                               (self.identity i!46))
                                                            (= i!46 i!46))
                                                       |type chang_roberts.Status.LEADER|
                                                       (self.status i!46)))
                                             (a!4 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n))))
                                             (a!10 (ite (< (- |has_yet_to_come_by j|
                                                              v0.5)
                                                           0)
                                                        (+ (- |has_yet_to_come_by j|
                                                              v0.5)
                                                           n)
                                                        (ite (< (- |has_yet_to_come_by j|
                                                                   v0.5)
                                                                n)
                                                             (- |has_yet_to_come_by j|
                                                                v0.5)
                                                             (- (- |has_yet_to_come_by j|
                                                                   v0.5)
                                                                n))))
                                             (a!11 (ite (< (- |has_yet_to_come_by i|
                                                              v0.5)
                                                           0)
                                                        (+ (- |has_yet_to_come_by i|
                                                              v0.5)
                                                           n)
                                                        (ite (< (- |has_yet_to_come_by i|
                                                                   v0.5)
                                                                n)
                                                             (- |has_yet_to_come_by i|
                                                                v0.5)
                                                             (- (- |has_yet_to_come_by i|
                                                                   v0.5)
                                                                n)))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!4)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!4
                                                                 (self.identity i!46))))
                                             (a!7 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= candidate!48 v0.6)))
                                             (a!8 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!4)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!4
                                                                    candidate!48))
                                                     1)))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       (= (ite a!2
                                                               |type chang_roberts.Status.PARTICIPANT|
                                                               a!3)
                                                          |type chang_roberts.Status.NONPARTICIPANT|)
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= (self.identity i!46)
                                                          v0.6)))
                                             (a!9 (ite a!7
                                                       a!8
                                                       (ite (and true
                                                                 (= sender!47
                                                                    v0.4)
                                                                 (= i!46 v0.5)
                                                                 (= candidate!48
                                                                    v0.6))
                                                            (+ (self.net sender!47
                                                                         i!46
                                                                         candidate!48)
                                                               (- 1))
                                                            (self.net v0.4
                                                                      v0.5
                                                                      v0.6)))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> (ite a!5 (+ a!6 1) a!9) 0)
                                              (and (= v0.6
                                                      (self.identity |has_yet_to_come_by i|))
                                                   (<= a!10 a!11)))))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (and (not a!1) a!2)))
(check-sat)
(pop 1)
(push 1)
(echo "on_identity lowers a measure of its own nodes")
(assert |lemma 1|)
(assert |lemma 2|)
(assert |lemma 3|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!46)
     (< i!46 n)
     (<= 0 sender!47)
     (< sender!47 n)
     (<= 1 candidate!48)
     (< candidate!48 (+ n 1))
     (> (self.net sender!47 i!46 candidate!48) 0)
     true
     (not false)))
(assert (let ((a!1 (exists ((v0.1 Int))
             (and (<= 0 v0.1)
                  (< v0.1 n)
                  (= (self.status v0.1) |type chang_roberts.Status.LEADER|)))))
  (not a!1)))
(assert (let ((a!1 (and (<= 0 (|owner of self.identity| candidate!48))
                (< (|owner of self.identity| candidate!48) n)
                (= (self.identity (|owner of self.identity| candidate!48))
                   candidate!48))))
  (=> (and (<= 1 candidate!48) (< candidate!48 (+ n 1))) a!1)))
(assert (let ((a!1 (and true (not (= candidate!48 (self.identity i!46)))))
      (a!2 (ite (and true (= candidate!48 (self.identity i!46)) (= i!46 i!46))
                |type chang_roberts.Status.LEADER|
                (self.status i!46))))
(let ((a!3 (ite (and a!1 (> candidate!48 (self.identity i!46)) (= i!46 i!46))
                |type chang_roberts.Status.PARTICIPANT|
                a!2)))
(let ((a!4 (and a!1
                (not (> candidate!48 (self.identity i!46)))
                (= a!3 |type chang_roberts.Status.NONPARTICIPANT|)
                (= i!46 i!46))))
  (=> (and (<= 0 i!46) (< i!46 n))
      (=> (= (self.status i!46) |type chang_roberts.Status.NONPARTICIPANT|)
          (= (ite a!4 |type chang_roberts.Status.PARTICIPANT| a!3)
             |type chang_roberts.Status.NONPARTICIPANT|)))))))
(assert (let ((a!1 (and true (not (= candidate!48 (self.identity i!46)))))
      (a!3 (and (and true (= candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!7 (and (and true (= candidate!48 (self.identity i!46)))
                (= i!46 sender!47))))
(let ((a!2 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!6 (and (and a!1 (> candidate!48 (self.identity i!46)))
                (= i!46 sender!47))))
(let ((a!4 (= (ite a!2
                   |type chang_roberts.Status.PARTICIPANT|
                   (ite a!3
                        |type chang_roberts.Status.LEADER|
                        (self.status i!46)))
              |type chang_roberts.Status.NONPARTICIPANT|)))
(let ((a!5 (and a!1
                (not (> candidate!48 (self.identity i!46)))
                a!4
                (= i!46 sender!47))))
(let ((a!8 (ite a!5
                |type chang_roberts.Status.PARTICIPANT|
                (ite a!6
                     |type chang_roberts.Status.PARTICIPANT|
                     (ite a!7
                          |type chang_roberts.Status.LEADER|
                          (self.status sender!47))))))
  (=> (and (<= 0 sender!47) (< sender!47 n))
      (=> (= (self.status sender!47) |type chang_roberts.Status.NONPARTICIPANT|)
          (= a!8 |type chang_roberts.Status.NONPARTICIPANT|)))))))))
(assert (let ((a!1 (and true (not (= candidate!48 (self.identity i!46)))))
      (a!3 (and (and true (= candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!7 (and (and true (= candidate!48 (self.identity i!46)))
                (= i!46 (|owner of self.identity| candidate!48)))))
(let ((a!2 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!6 (and (and a!1 (> candidate!48 (self.identity i!46)))
                (= i!46 (|owner of self.identity| candidate!48)))))
(let ((a!4 (= (ite a!2
                   |type chang_roberts.Status.PARTICIPANT|
                   (ite a!3
                        |type chang_roberts.Status.LEADER|
                        (self.status i!46)))
              |type chang_roberts.Status.NONPARTICIPANT|))
      (a!8 (ite a!6
                |type chang_roberts.Status.PARTICIPANT|
                (ite a!7
                     |type chang_roberts.Status.LEADER|
                     (self.status (|owner of self.identity| candidate!48))))))
(let ((a!5 (and a!1
                (not (> candidate!48 (self.identity i!46)))
                a!4
                (= i!46 (|owner of self.identity| candidate!48)))))
(let ((a!9 (=> (= (self.status (|owner of self.identity| candidate!48))
                  |type chang_roberts.Status.NONPARTICIPANT|)
               (= (ite a!5 |type chang_roberts.Status.PARTICIPANT| a!8)
                  |type chang_roberts.Status.NONPARTICIPANT|))))
  (=> (and (<= 0 (|owner of self.identity| candidate!48))
           (< (|owner of self.identity| candidate!48) n))
      a!9)))))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- i!46 v0.2) 0)
                                                       (+ (- i!46 v0.2) n)
                                                       (ite (< (- i!46 v0.2) n)
                                                            (- i!46 v0.2)
                                                            (- (- i!46 v0.2) n)))))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              (and (= v0.3 (self.identity i!46))
                                                   (<= a!1 a!1)))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (ite (and true
                                                            (= candidate!48
                                                               (self.identity i!46))
                                                            (= i!46 i!46))
                                                       |type chang_roberts.Status.LEADER|
                                                       (self.status i!46)))
                                             (a!4 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n))))
                                             (a!10 (ite (< (- i!46 v0.5) 0)
                                                        (+ (- i!46 v0.5) n)
                                                        (ite (< (- i!46 v0.5) n)
                                                             (- i!46 v0.5)
                                                             (- (- i!46 v0.5) n)))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!4)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!4
                                                                 (self.identity i!46))))
                                             (a!7 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= candidate!48 v0.6)))
                                             (a!8 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!4)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!4
                                                                    candidate!48))
                                                     1)))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       (= (ite a!2
                                                               |type chang_roberts.Status.PARTICIPANT|
                                                               a!3)
                                                          |type chang_roberts.Status.NONPARTICIPANT|)
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= (self.identity i!46)
                                                          v0.6)))
                                             (a!9 (ite a!7
                                                       a!8
                                                       (ite (and true
                                                                 (= sender!47
                                                                    v0.4)
                                                                 (= i!46 v0.5)
                                                                 (= candidate!48
                                                                    v0.6))
                                                            (+ (self.net sender!47
                                                                         i!46
                                                                         candidate!48)
                                                               (- 1))
                                                            (self.net v0.4
                                                                      v0.5
                                                                      v0.6)))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> (ite a!5 (+ a!6 1) a!9) 0)
                                              (and (= v0.6 (self.identity i!46))
                                                   (<= a!10 a!10)))))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (=> (and (and (<= 0 i!46) (< i!46 n)) (and (<= 0 i!46) (< i!46 n)))
      (=> a!1 a!2))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- sender!47 v0.2) 0)
                                                       (+ (- sender!47 v0.2) n)
                                                       (ite (< (- sender!47
                                                                  v0.2)
                                                               n)
                                                            (- sender!47 v0.2)
                                                            (- (- sender!47
                                                                  v0.2)
                                                               n))))
                                             (a!2 (ite (< (- i!46 v0.2) 0)
                                                       (+ (- i!46 v0.2) n)
                                                       (ite (< (- i!46 v0.2) n)
                                                            (- i!46 v0.2)
                                                            (- (- i!46 v0.2) n)))))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              (and (= v0.3 (self.identity i!46))
                                                   (<= a!1 a!2)))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (ite (and true
                                                            (= candidate!48
                                                               (self.identity i!46))
                                                            (= i!46 i!46))
                                                       |type chang_roberts.Status.LEADER|
                                                       (self.status i!46)))
                                             (a!4 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n))))
                                             (a!10 (ite (< (- sender!47 v0.5) 0)
                                                        (+ (- sender!47 v0.5) n)
                                                        (ite (< (- sender!47
                                                                   v0.5)
                                                                n)
                                                             (- sender!47 v0.5)
                                                             (- (- sender!47
                                                                   v0.5)
                                                                n))))
                                             (a!11 (ite (< (- i!46 v0.5) 0)
                                                        (+ (- i!46 v0.5) n)
                                                        (ite (< (- i!46 v0.5) n)
                                                             (- i!46 v0.5)
                                                             (- (- i!46 v0.5) n)))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!4)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!4
                                                                 (self.identity i!46))))
                                             (a!7 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= candidate!48 v0.6)))
                                             (a!8 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!4)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!4
                                                                    candidate!48))
                                                     1)))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       (= (ite a!2
                                                               |type chang_roberts.Status.PARTICIPANT|
                                                               a!3)
                                                          |type chang_roberts.Status.NONPARTICIPANT|)
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= (self.identity i!46)
                                                          v0.6)))
                                             (a!9 (ite a!7
                                                       a!8
                                                       (ite (and true
                                                                 (= sender!47
                                                                    v0.4)
                                                                 (= i!46 v0.5)
                                                                 (= candidate!48
                                                                    v0.6))
                                                            (+ (self.net sender!47
                                                                         i!46
                                                                         candidate!48)
                                                               (- 1))
                                                            (self.net v0.4
                                                                      v0.5
                                                                      v0.6)))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> (ite a!5 (+ a!6 1) a!9) 0)
                                              (and (= v0.6 (self.identity i!46))
                                                   (<= a!10 a!11)))))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (=> (and (<= 0 i!46) (< i!46 n) (<= 0 sender!47) (< sender!47 n))
      (=> a!1 a!2))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)
                                                       (- (|owner of self.identity|
                                                            candidate!48)
                                                          v0.2)
                                                       (- (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)))
                                             (a!3 (ite (< (- i!46 v0.2) 0)
                                                       (+ (- i!46 v0.2) n)
                                                       (ite (< (- i!46 v0.2) n)
                                                            (- i!46 v0.2)
                                                            (- (- i!46 v0.2) n)))))
                                       (let ((a!2 (ite (< (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          0)
                                                       (+ (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)
                                                       a!1)))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              (and (= v0.3 (self.identity i!46))
                                                   (<= a!2 a!3))))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (ite (and true
                                                            (= candidate!48
                                                               (self.identity i!46))
                                                            (= i!46 i!46))
                                                       |type chang_roberts.Status.LEADER|
                                                       (self.status i!46)))
                                             (a!4 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n))))
                                             (a!10 (ite (< (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)
                                                        (- (|owner of self.identity|
                                                             candidate!48)
                                                           v0.5)
                                                        (- (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)))
                                             (a!12 (ite (< (- i!46 v0.5) 0)
                                                        (+ (- i!46 v0.5) n)
                                                        (ite (< (- i!46 v0.5) n)
                                                             (- i!46 v0.5)
                                                             (- (- i!46 v0.5) n)))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!4)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!4
                                                                 (self.identity i!46))))
                                             (a!7 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= candidate!48 v0.6)))
                                             (a!8 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!4)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!4
                                                                    candidate!48))
                                                     1))
                                             (a!11 (ite (< (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           0)
                                                        (+ (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)
                                                        a!10)))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       (= (ite a!2
                                                               |type chang_roberts.Status.PARTICIPANT|
                                                               a!3)
                                                          |type chang_roberts.Status.NONPARTICIPANT|)
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= (self.identity i!46)
                                                          v0.6)))
                                             (a!9 (ite a!7
                                                       a!8
                                                       (ite (and true
                                                                 (= sender!47
                                                                    v0.4)
                                                                 (= i!46 v0.5)
                                                                 (= candidate!48
                                                                    v0.6))
                                                            (+ (self.net sender!47
                                                                         i!46
                                                                         candidate!48)
                                                               (- 1))
                                                            (self.net v0.4
                                                                      v0.5
                                                                      v0.6)))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> (ite a!5 (+ a!6 1) a!9) 0)
                                              (and (= v0.6 (self.identity i!46))
                                                   (<= a!11 a!12)))))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (=> (and (<= 0 i!46)
           (< i!46 n)
           (<= 0 (|owner of self.identity| candidate!48))
           (< (|owner of self.identity| candidate!48) n))
      (=> a!1 a!2))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- i!46 v0.2) 0)
                                                       (+ (- i!46 v0.2) n)
                                                       (ite (< (- i!46 v0.2) n)
                                                            (- i!46 v0.2)
                                                            (- (- i!46 v0.2) n))))
                                             (a!2 (ite (< (- sender!47 v0.2) 0)
                                                       (+ (- sender!47 v0.2) n)
                                                       (ite (< (- sender!47
                                                                  v0.2)
                                                               n)
                                                            (- sender!47 v0.2)
                                                            (- (- sender!47
                                                                  v0.2)
                                                               n)))))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              (and (= v0.3
                                                      (self.identity sender!47))
                                                   (<= a!1 a!2)))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (ite (and true
                                                            (= candidate!48
                                                               (self.identity i!46))
                                                            (= i!46 i!46))
                                                       |type chang_roberts.Status.LEADER|
                                                       (self.status i!46)))
                                             (a!4 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n))))
                                             (a!10 (ite (< (- i!46 v0.5) 0)
                                                        (+ (- i!46 v0.5) n)
                                                        (ite (< (- i!46 v0.5) n)
                                                             (- i!46 v0.5)
                                                             (- (- i!46 v0.5) n))))
                                             (a!11 (ite (< (- sender!47 v0.5) 0)
                                                        (+ (- sender!47 v0.5) n)
                                                        (ite (< (- sender!47
                                                                   v0.5)
                                                                n)
                                                             (- sender!47 v0.5)
                                                             (- (- sender!47
                                                                   v0.5)
                                                                n)))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!4)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!4
                                                                 (self.identity i!46))))
                                             (a!7 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= candidate!48 v0.6)))
                                             (a!8 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!4)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!4
                                                                    candidate!48))
                                                     1)))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       (= (ite a!2
                                                               |type chang_roberts.Status.PARTICIPANT|
                                                               a!3)
                                                          |type chang_roberts.Status.NONPARTICIPANT|)
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= (self.identity i!46)
                                                          v0.6)))
                                             (a!9 (ite a!7
                                                       a!8
                                                       (ite (and true
                                                                 (= sender!47
                                                                    v0.4)
                                                                 (= i!46 v0.5)
                                                                 (= candidate!48
                                                                    v0.6))
                                                            (+ (self.net sender!47
                                                                         i!46
                                                                         candidate!48)
                                                               (- 1))
                                                            (self.net v0.4
                                                                      v0.5
                                                                      v0.6)))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> (ite a!5 (+ a!6 1) a!9) 0)
                                              (and (= v0.6
                                                      (self.identity sender!47))
                                                   (<= a!10 a!11)))))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (=> (and (<= 0 sender!47) (< sender!47 n) (<= 0 i!46) (< i!46 n))
      (=> a!1 a!2))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- sender!47 v0.2) 0)
                                                       (+ (- sender!47 v0.2) n)
                                                       (ite (< (- sender!47
                                                                  v0.2)
                                                               n)
                                                            (- sender!47 v0.2)
                                                            (- (- sender!47
                                                                  v0.2)
                                                               n)))))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              (and (= v0.3
                                                      (self.identity sender!47))
                                                   (<= a!1 a!1)))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (ite (and true
                                                            (= candidate!48
                                                               (self.identity i!46))
                                                            (= i!46 i!46))
                                                       |type chang_roberts.Status.LEADER|
                                                       (self.status i!46)))
                                             (a!4 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n))))
                                             (a!10 (ite (< (- sender!47 v0.5) 0)
                                                        (+ (- sender!47 v0.5) n)
                                                        (ite (< (- sender!47
                                                                   v0.5)
                                                                n)
                                                             (- sender!47 v0.5)
                                                             (- (- sender!47
                                                                   v0.5)
                                                                n)))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!4)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!4
                                                                 (self.identity i!46))))
                                             (a!7 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= candidate!48 v0.6)))
                                             (a!8 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!4)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!4
                                                                    candidate!48))
                                                     1)))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       (= (ite a!2
                                                               |type chang_roberts.Status.PARTICIPANT|
                                                               a!3)
                                                          |type chang_roberts.Status.NONPARTICIPANT|)
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= (self.identity i!46)
                                                          v0.6)))
                                             (a!9 (ite a!7
                                                       a!8
                                                       (ite (and true
                                                                 (= sender!47
                                                                    v0.4)
                                                                 (= i!46 v0.5)
                                                                 (= candidate!48
                                                                    v0.6))
                                                            (+ (self.net sender!47
                                                                         i!46
                                                                         candidate!48)
                                                               (- 1))
                                                            (self.net v0.4
                                                                      v0.5
                                                                      v0.6)))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> (ite a!5 (+ a!6 1) a!9) 0)
                                              (and (= v0.6
                                                      (self.identity sender!47))
                                                   (<= a!10 a!10)))))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (=> (and (and (<= 0 sender!47) (< sender!47 n))
           (and (<= 0 sender!47) (< sender!47 n)))
      (=> a!1 a!2))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)
                                                       (- (|owner of self.identity|
                                                            candidate!48)
                                                          v0.2)
                                                       (- (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)))
                                             (a!3 (ite (< (- sender!47 v0.2) 0)
                                                       (+ (- sender!47 v0.2) n)
                                                       (ite (< (- sender!47
                                                                  v0.2)
                                                               n)
                                                            (- sender!47 v0.2)
                                                            (- (- sender!47
                                                                  v0.2)
                                                               n)))))
                                       (let ((a!2 (ite (< (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          0)
                                                       (+ (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)
                                                       a!1)))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              (and (= v0.3
                                                      (self.identity sender!47))
                                                   (<= a!2 a!3))))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (ite (and true
                                                            (= candidate!48
                                                               (self.identity i!46))
                                                            (= i!46 i!46))
                                                       |type chang_roberts.Status.LEADER|
                                                       (self.status i!46)))
                                             (a!4 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n))))
                                             (a!10 (ite (< (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)
                                                        (- (|owner of self.identity|
                                                             candidate!48)
                                                           v0.5)
                                                        (- (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)))
                                             (a!12 (ite (< (- sender!47 v0.5) 0)
                                                        (+ (- sender!47 v0.5) n)
                                                        (ite (< (- sender!47
                                                                   v0.5)
                                                                n)
                                                             (- sender!47 v0.5)
                                                             (- (- sender!47
                                                                   v0.5)
                                                                n)))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!4)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!4
                                                                 (self.identity i!46))))
                                             (a!7 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= candidate!48 v0.6)))
                                             (a!8 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!4)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!4
                                                                    candidate!48))
                                                     1))
                                             (a!11 (ite (< (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           0)
                                                        (+ (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)
                                                        a!10)))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       (= (ite a!2
                                                               |type chang_roberts.Status.PARTICIPANT|
                                                               a!3)
                                                          |type chang_roberts.Status.NONPARTICIPANT|)
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= (self.identity i!46)
                                                          v0.6)))
                                             (a!9 (ite a!7
                                                       a!8
                                                       (ite (and true
                                                                 (= sender!47
                                                                    v0.4)
                                                                 (= i!46 v0.5)
                                                                 (= candidate!48
                                                                    v0.6))
                                                            (+ (self.net sender!47
                                                                         i!46
                                                                         candidate!48)
                                                               (- 1))
                                                            (self.net v0.4
                                                                      v0.5
                                                                      v0.6)))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> (ite a!5 (+ a!6 1) a!9) 0)
                                              (and (= v0.6
                                                      (self.identity sender!47))
                                                   (<= a!11 a!12)))))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (=> (and (<= 0 sender!47)
           (< sender!47 n)
           (<= 0 (|owner of self.identity| candidate!48))
           (< (|owner of self.identity| candidate!48) n))
      (=> a!1 a!2))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- i!46 v0.2) 0)
                                                       (+ (- i!46 v0.2) n)
                                                       (ite (< (- i!46 v0.2) n)
                                                            (- i!46 v0.2)
                                                            (- (- i!46 v0.2) n))))
                                             (a!2 (ite (< (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)
                                                       (- (|owner of self.identity|
                                                            candidate!48)
                                                          v0.2)
                                                       (- (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n))))
                                       (let ((a!3 (ite (< (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          0)
                                                       (+ (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)
                                                       a!2)))
                                       (let ((a!4 (and (= v0.3
                                                          (self.identity (|owner of self.identity|
                                                                           candidate!48)))
                                                       (<= a!1 a!3))))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              a!4)))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (ite (and true
                                                            (= candidate!48
                                                               (self.identity i!46))
                                                            (= i!46 i!46))
                                                       |type chang_roberts.Status.LEADER|
                                                       (self.status i!46)))
                                             (a!4 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n))))
                                             (a!10 (ite (< (- i!46 v0.5) 0)
                                                        (+ (- i!46 v0.5) n)
                                                        (ite (< (- i!46 v0.5) n)
                                                             (- i!46 v0.5)
                                                             (- (- i!46 v0.5) n))))
                                             (a!11 (ite (< (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)
                                                        (- (|owner of self.identity|
                                                             candidate!48)
                                                           v0.5)
                                                        (- (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!4)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!4
                                                                 (self.identity i!46))))
                                             (a!7 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= candidate!48 v0.6)))
                                             (a!8 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!4)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!4
                                                                    candidate!48))
                                                     1))
                                             (a!12 (ite (< (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           0)
                                                        (+ (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)
                                                        a!11)))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       (= (ite a!2
                                                               |type chang_roberts.Status.PARTICIPANT|
                                                               a!3)
                                                          |type chang_roberts.Status.NONPARTICIPANT|)
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= (self.identity i!46)
                                                          v0.6)))
                                             (a!9 (ite a!7
                                                       a!8
                                                       (ite (and true
                                                                 (= sender!47
                                                                    v0.4)
                                                                 (= i!46 v0.5)
                                                                 (= candidate!48
                                                                    v0.6))
                                                            (+ (self.net sender!47
                                                                         i!46
                                                                         candidate!48)
                                                               (- 1))
                                                            (self.net v0.4
                                                                      v0.5
                                                                      v0.6))))
                                             (a!13 (and (= v0.6
                                                           (self.identity (|owner of self.identity|
                                                                            candidate!48)))
                                                        (<= a!10 a!12))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> (ite a!5 (+ a!6 1) a!9) 0)
                                              a!13)))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (=> (and (<= 0 (|owner of self.identity| candidate!48))
           (< (|owner of self.identity| candidate!48) n)
           (<= 0 i!46)
           (< i!46 n))
      (=> a!1 a!2))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- sender!47 v0.2) 0)
                                                       (+ (- sender!47 v0.2) n)
                                                       (ite (< (- sender!47
                                                                  v0.2)
                                                               n)
                                                            (- sender!47 v0.2)
                                                            (- (- sender!47
                                                                  v0.2)
                                                               n))))
                                             (a!2 (ite (< (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)
                                                       (- (|owner of self.identity|
                                                            candidate!48)
                                                          v0.2)
                                                       (- (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n))))
                                       (let ((a!3 (ite (< (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          0)
                                                       (+ (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)
                                                       a!2)))
                                       (let ((a!4 (and (= v0.3
                                                          (self.identity (|owner of self.identity|
                                                                           candidate!48)))
                                                       (<= a!1 a!3))))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              a!4)))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!2 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (ite (and true
                                                            (= candidate!48
                                                               (self.identity i!46))
                                                            (= i!46 i!46))
                                                       |type chang_roberts.Status.LEADER|
                                                       (self.status i!46)))
                                             (a!4 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n))))
                                             (a!10 (ite (< (- sender!47 v0.5) 0)
                                                        (+ (- sender!47 v0.5) n)
                                                        (ite (< (- sender!47
                                                                   v0.5)
                                                                n)
                                                             (- sender!47 v0.5)
                                                             (- (- sender!47
                                                                   v0.5)
                                                                n))))
                                             (a!11 (ite (< (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)
                                                        (- (|owner of self.identity|
                                                             candidate!48)
                                                           v0.5)
                                                        (- (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!4)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!4
                                                                 (self.identity i!46))))
                                             (a!7 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= candidate!48 v0.6)))
                                             (a!8 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!4)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!4
                                                                    candidate!48))
                                                     1))
                                             (a!12 (ite (< (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           0)
                                                        (+ (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)
                                                        a!11)))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       (= (ite a!2
                                                               |type chang_roberts.Status.PARTICIPANT|
                                                               a!3)
                                                          |type chang_roberts.Status.NONPARTICIPANT|)
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= (self.identity i!46)
                                                          v0.6)))
                                             (a!9 (ite a!7
                                                       a!8
                                                       (ite (and true
                                                                 (= sender!47
                                                                    v0.4)
                                                                 (= i!46 v0.5)
                                                                 (= candidate!48
                                                                    v0.6))
                                                            (+ (self.net sender!47
                                                                         i!46
                                                                         candidate!48)
                                                               (- 1))
                                                            (self.net v0.4
                                                                      v0.5
                                                                      v0.6))))
                                             (a!13 (and (= v0.6
                                                           (self.identity (|owner of self.identity|
                                                                            candidate!48)))
                                                        (<= a!10 a!12))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> (ite a!5 (+ a!6 1) a!9) 0)
                                              a!13)))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (=> (and (<= 0 (|owner of self.identity| candidate!48))
           (< (|owner of self.identity| candidate!48) n)
           (<= 0 sender!47)
           (< sender!47 n))
      (=> a!1 a!2))))
(assert (let ((a!1 (and (and (<= 0 (|owner of self.identity| candidate!48))
                     (< (|owner of self.identity| candidate!48) n))
                (and (<= 0 (|owner of self.identity| candidate!48))
                     (< (|owner of self.identity| candidate!48) n))))
      (a!2 (exists ((v0.1 Int))
             (let ((a!1 (exists ((v0.2 Int))
                          (let ((a!1 (exists ((v0.3 Int))
                                       (let ((a!1 (ite (< (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)
                                                       (- (|owner of self.identity|
                                                            candidate!48)
                                                          v0.2)
                                                       (- (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n))))
                                       (let ((a!2 (ite (< (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          0)
                                                       (+ (- (|owner of self.identity|
                                                               candidate!48)
                                                             v0.2)
                                                          n)
                                                       a!1)))
                                       (let ((a!3 (and (= v0.3
                                                          (self.identity (|owner of self.identity|
                                                                           candidate!48)))
                                                       (<= a!2 a!2))))
                                         (and (and (<= 1 v0.3) (< v0.3 (+ n 1)))
                                              (> (self.net v0.1 v0.2 v0.3) 0)
                                              a!3)))))))
                            (and (and (<= 0 v0.2) (< v0.2 n)) a!1)))))
               (and (and (<= 0 v0.1) (< v0.1 n)) a!1))))
      (a!3 (exists ((v0.4 Int))
             (let ((a!1 (exists ((v0.5 Int))
                          (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (ite (and true
                                                            (= candidate!48
                                                               (self.identity i!46))
                                                            (= i!46 i!46))
                                                       |type chang_roberts.Status.LEADER|
                                                       (self.status i!46)))
                                             (a!4 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n))))
                                             (a!10 (ite (< (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)
                                                        (- (|owner of self.identity|
                                                             candidate!48)
                                                           v0.5)
                                                        (- (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!4)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!4
                                                                 (self.identity i!46))))
                                             (a!7 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= candidate!48 v0.6)))
                                             (a!8 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!4)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!4
                                                                    candidate!48))
                                                     1))
                                             (a!11 (ite (< (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           0)
                                                        (+ (- (|owner of self.identity|
                                                                candidate!48)
                                                              v0.5)
                                                           n)
                                                        a!10)))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       (= (ite a!2
                                                               |type chang_roberts.Status.PARTICIPANT|
                                                               a!3)
                                                          |type chang_roberts.Status.NONPARTICIPANT|)
                                                       (and true true)
                                                       (= i!46 v0.4)
                                                       (= a!4 v0.5)
                                                       (= (self.identity i!46)
                                                          v0.6)))
                                             (a!9 (ite a!7
                                                       a!8
                                                       (ite (and true
                                                                 (= sender!47
                                                                    v0.4)
                                                                 (= i!46 v0.5)
                                                                 (= candidate!48
                                                                    v0.6))
                                                            (+ (self.net sender!47
                                                                         i!46
                                                                         candidate!48)
                                                               (- 1))
                                                            (self.net v0.4
                                                                      v0.5
                                                                      v0.6))))
                                             (a!12 (and (= v0.6
                                                           (self.identity (|owner of self.identity|
                                                                            candidate!48)))
                                                        (<= a!11 a!11))))
                                         (and (and (<= 1 v0.6) (< v0.6 (+ n 1)))
                                              (> (ite a!5 (+ a!6 1) a!9) 0)
                                              a!12)))))))
                            (and (and (<= 0 v0.5) (< v0.5 n)) a!1)))))
               (and (and (<= 0 v0.4) (< v0.4 n)) a!1)))))
  (=> a!1 (=> a!2 a!3))))
(check-sat)
(pop 1)
(push 1)
(echo "the end")
(assert |lemma 4|)
(assert |lemma 5|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (let ((a!1 (exists ((v0.1 Int)) (and (and (<= 0 v0.1) (< v0.1 n)) true)))
      (a!2 (exists ((v0.2 Int))
             (and (and (<= 0 v0.2) (< v0.2 n))
                  (= (self.status v0.2) |type chang_roberts.Status.LEADER|)))))
  (not (or (not a!1) a!2))))
(assert (forall ((v0.1 Int))
  (not (and true
            (<= 0 v0.1)
            (< v0.1 n)
            true
            (not false)
            (= (self.status v0.1) |type chang_roberts.Status.NONPARTICIPANT|)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int))
  (not (and true
            (<= 0 v0.2)
            (< v0.2 n)
            (<= 0 v0.3)
            (< v0.3 n)
            (<= 1 v0.1)
            (< v0.1 (+ n 1))
            (> (self.net v0.3 v0.2 v0.1) 0)
            true
            (not false)))))
(check-sat)
(pop 1)
(push 1)
(echo "the beginning keeps: lemma 1")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert true)
(assert (let ((a!1 (ite (< (+ v1.1 1) 0)
                (+ (+ v1.1 1) n)
                (ite (< (+ v1.1 1) n) (+ v1.1 1) (- (+ v1.1 1) n)))))
(let ((a!2 (=> (and (<= 1 v1.3) (< v1.3 (+ n 1)) (> 0 0)) (= v1.2 a!1))))
(let ((a!3 (=> (and (<= 0 v1.1) (< v1.1 n))
               (=> (and (<= 0 v1.2) (< v1.2 n)) a!2))))
  (not a!3)))))
(check-sat)
(pop 1)
(push 1)
(echo "stand keeps: lemma 1")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!45)
     (< i!45 n)
     true
     (not false)
     (= (self.status i!45) |type chang_roberts.Status.NONPARTICIPANT|)))
(assert (let ((a!1 (ite (< (+ v1.1 1) 0)
                (+ (+ v1.1 1) n)
                (ite (< (+ v1.1 1) n) (+ v1.1 1) (- (+ v1.1 1) n)))))
(let ((a!2 (=> (and (<= 1 v1.3)
                    (< v1.3 (+ n 1))
                    (> (self.net v1.1 v1.2 v1.3) 0))
               (= v1.2 a!1))))
  (=> (and (<= 0 v1.1) (< v1.1 n)) (=> (and (<= 0 v1.2) (< v1.2 n)) a!2)))))
(assert (let ((a!1 (ite (< (+ i!45 1) 0)
                (+ (+ i!45 1) n)
                (ite (< (+ i!45 1) n) (+ i!45 1) (- (+ i!45 1) n))))
      (a!3 (ite (< (+ v1.1 1) 0)
                (+ (+ v1.1 1) n)
                (ite (< (+ v1.1 1) n) (+ v1.1 1) (- (+ v1.1 1) n)))))
(let ((a!2 (ite (and true
                     true
                     true
                     (= i!45 v1.1)
                     (= a!1 v1.2)
                     (= (self.identity i!45) v1.3))
                (+ (self.net i!45 a!1 (self.identity i!45)) 1)
                (self.net v1.1 v1.2 v1.3))))
(let ((a!4 (=> (and (<= 1 v1.3) (< v1.3 (+ n 1)) (> a!2 0)) (= v1.2 a!3))))
(let ((a!5 (=> (and (<= 0 v1.1) (< v1.1 n))
               (=> (and (<= 0 v1.2) (< v1.2 n)) a!4))))
  (not a!5))))))
(check-sat)
(pop 1)
(push 1)
(echo "on_identity keeps: lemma 1")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!46)
     (< i!46 n)
     (<= 0 sender!47)
     (< sender!47 n)
     (<= 1 candidate!48)
     (< candidate!48 (+ n 1))
     (> (self.net sender!47 i!46 candidate!48) 0)
     true
     (not false)))
(assert (let ((a!1 (ite (< (+ v1.1 1) 0)
                (+ (+ v1.1 1) n)
                (ite (< (+ v1.1 1) n) (+ v1.1 1) (- (+ v1.1 1) n)))))
(let ((a!2 (=> (and (<= 1 v1.3)
                    (< v1.3 (+ n 1))
                    (> (self.net v1.1 v1.2 v1.3) 0))
               (= v1.2 a!1))))
  (=> (and (<= 0 v1.1) (< v1.1 n)) (=> (and (<= 0 v1.2) (< v1.2 n)) a!2)))))
(assert (let ((a!1 (and true (not (= candidate!48 (self.identity i!46)))))
      (a!3 (ite (and true (= candidate!48 (self.identity i!46)) (= i!46 i!46))
                |type chang_roberts.Status.LEADER|
                (self.status i!46)))
      (a!4 (ite (< (+ i!46 1) 0)
                (+ (+ i!46 1) n)
                (ite (< (+ i!46 1) n) (+ i!46 1) (- (+ i!46 1) n))))
      (a!11 (ite (< (+ v1.1 1) 0)
                 (+ (+ v1.1 1) n)
                 (ite (< (+ v1.1 1) n) (+ v1.1 1) (- (+ v1.1 1) n)))))
(let ((a!2 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!6 (ite (and true
                     (= sender!47 i!46)
                     (= i!46 a!4)
                     (= candidate!48 (self.identity i!46)))
                (+ (self.net sender!47 i!46 candidate!48) (- 1))
                (self.net i!46 a!4 (self.identity i!46))))
      (a!7 (and (and a!1 (> candidate!48 (self.identity i!46)))
                (and true true)
                (= i!46 v1.1)
                (= a!4 v1.2)
                (= candidate!48 v1.3)))
      (a!8 (+ (ite (and true
                        (= sender!47 i!46)
                        (= i!46 a!4)
                        (= candidate!48 candidate!48))
                   (+ (self.net sender!47 i!46 candidate!48) (- 1))
                   (self.net i!46 a!4 candidate!48))
              1)))
(let ((a!5 (and a!1
                (not (> candidate!48 (self.identity i!46)))
                (= (ite a!2 |type chang_roberts.Status.PARTICIPANT| a!3)
                   |type chang_roberts.Status.NONPARTICIPANT|)
                (and true true)
                (= i!46 v1.1)
                (= a!4 v1.2)
                (= (self.identity i!46) v1.3)))
      (a!9 (ite a!7
                a!8
                (ite (and true
                          (= sender!47 v1.1)
                          (= i!46 v1.2)
                          (= candidate!48 v1.3))
                     (+ (self.net sender!47 i!46 candidate!48) (- 1))
                     (self.net v1.1 v1.2 v1.3)))))
(let ((a!10 (and (<= 1 v1.3) (< v1.3 (+ n 1)) (> (ite a!5 (+ a!6 1) a!9) 0))))
(let ((a!12 (=> (and (<= 0 v1.1) (< v1.1 n))
                (=> (and (<= 0 v1.2) (< v1.2 n)) (=> a!10 (= v1.2 a!11))))))
  (not a!12)))))))
(check-sat)
(pop 1)
(push 1)
(echo "the beginning keeps: lemma 2")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert true)
(assert (let ((a!1 (=> (and (<= 0 v2.2) (< v2.2 n))
               (=> (and (<= 0 v2.3) (< v2.3 n)) (<= 0 1)))))
  (not (=> (and (<= 0 v2.1) (< v2.1 n)) a!1))))
(check-sat)
(pop 1)
(push 1)
(echo "stand keeps: lemma 2")
(assert |lemma 6|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!45)
     (< i!45 n)
     true
     (not false)
     (= (self.status i!45) |type chang_roberts.Status.NONPARTICIPANT|)))
(assert (let ((a!1 (=> (and (<= 0 v2.3) (< v2.3 n))
               (<= (self.net v2.1 v2.2 (self.identity v2.3)) 1))))
  (=> (and (<= 0 v2.1) (< v2.1 n)) (=> (and (<= 0 v2.2) (< v2.2 n)) a!1))))
(assert (let ((a!1 (ite (< (+ i!45 1) 0)
                (+ (+ i!45 1) n)
                (ite (< (+ i!45 1) n) (+ i!45 1) (- (+ i!45 1) n)))))
(let ((a!2 (ite (and true
                     true
                     true
                     (= i!45 v2.1)
                     (= a!1 v2.2)
                     (= (self.identity i!45) (self.identity v2.3)))
                (+ (self.net i!45 a!1 (self.identity i!45)) 1)
                (self.net v2.1 v2.2 (self.identity v2.3)))))
(let ((a!3 (=> (and (<= 0 v2.2) (< v2.2 n))
               (=> (and (<= 0 v2.3) (< v2.3 n)) (<= a!2 1)))))
  (not (=> (and (<= 0 v2.1) (< v2.1 n)) a!3))))))
(check-sat)
(pop 1)
(push 1)
(echo "on_identity keeps: lemma 2")
(assert |lemma 1|)
(assert |lemma 6|)
(assert |lemma 3|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!46)
     (< i!46 n)
     (<= 0 sender!47)
     (< sender!47 n)
     (<= 1 candidate!48)
     (< candidate!48 (+ n 1))
     (> (self.net sender!47 i!46 candidate!48) 0)
     true
     (not false)))
(assert (let ((a!1 (=> (and (<= 0 v2.3) (< v2.3 n))
               (<= (self.net v2.1 v2.2 (self.identity v2.3)) 1))))
  (=> (and (<= 0 v2.1) (< v2.1 n)) (=> (and (<= 0 v2.2) (< v2.2 n)) a!1))))
(assert (let ((a!1 (and true (not (= candidate!48 (self.identity i!46)))))
      (a!3 (ite (and true (= candidate!48 (self.identity i!46)) (= i!46 i!46))
                |type chang_roberts.Status.LEADER|
                (self.status i!46)))
      (a!4 (ite (< (+ i!46 1) 0)
                (+ (+ i!46 1) n)
                (ite (< (+ i!46 1) n) (+ i!46 1) (- (+ i!46 1) n))))
      (a!9 (ite (and true
                     (= sender!47 v2.1)
                     (= i!46 v2.2)
                     (= candidate!48 (self.identity v2.3)))
                (+ (self.net sender!47 i!46 candidate!48) (- 1))
                (self.net v2.1 v2.2 (self.identity v2.3)))))
(let ((a!2 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!6 (ite (and true
                     (= sender!47 i!46)
                     (= i!46 a!4)
                     (= candidate!48 (self.identity i!46)))
                (+ (self.net sender!47 i!46 candidate!48) (- 1))
                (self.net i!46 a!4 (self.identity i!46))))
      (a!7 (and (and a!1 (> candidate!48 (self.identity i!46)))
                (and true true)
                (= i!46 v2.1)
                (= a!4 v2.2)
                (= candidate!48 (self.identity v2.3))))
      (a!8 (+ (ite (and true
                        (= sender!47 i!46)
                        (= i!46 a!4)
                        (= candidate!48 candidate!48))
                   (+ (self.net sender!47 i!46 candidate!48) (- 1))
                   (self.net i!46 a!4 candidate!48))
              1)))
(let ((a!5 (and a!1
                (not (> candidate!48 (self.identity i!46)))
                (= (ite a!2 |type chang_roberts.Status.PARTICIPANT| a!3)
                   |type chang_roberts.Status.NONPARTICIPANT|)
                (and true true)
                (= i!46 v2.1)
                (= a!4 v2.2)
                (= (self.identity i!46) (self.identity v2.3)))))
(let ((a!10 (=> (and (<= 0 v2.3) (< v2.3 n))
                (<= (ite a!5 (+ a!6 1) (ite a!7 a!8 a!9)) 1))))
(let ((a!11 (=> (and (<= 0 v2.1) (< v2.1 n))
                (=> (and (<= 0 v2.2) (< v2.2 n)) a!10))))
  (not a!11)))))))
(check-sat)
(pop 1)
(push 1)
(echo "the beginning keeps: lemma 3")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert true)
(assert (let ((a!1 (=> (and (<= 1 v3.6) (< v3.6 (+ n 1)) (> 0 0))
               (=> (and (= v3.3 v3.6) (> v3.3 0)) (= v3.1 v3.4)))))
(let ((a!2 (=> (and (<= 0 v3.4) (< v3.4 n))
               (=> (and (<= 0 v3.5) (< v3.5 n)) a!1))))
(let ((a!3 (=> (and (<= 1 v3.3) (< v3.3 (+ n 1)) (> 0 0)) a!2)))
(let ((a!4 (=> (and (<= 0 v3.1) (< v3.1 n))
               (=> (and (<= 0 v3.2) (< v3.2 n)) a!3))))
  (not a!4))))))
(check-sat)
(pop 1)
(push 1)
(echo "stand keeps: lemma 3")
(assert |lemma 6|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!45)
     (< i!45 n)
     true
     (not false)
     (= (self.status i!45) |type chang_roberts.Status.NONPARTICIPANT|)))
(assert (let ((a!1 (=> (and (<= 1 v3.6)
                    (< v3.6 (+ n 1))
                    (> (self.net v3.4 v3.5 v3.6) 0))
               (=> (and (= v3.3 v3.6) (> v3.3 0)) (= v3.1 v3.4)))))
(let ((a!2 (=> (and (<= 0 v3.4) (< v3.4 n))
               (=> (and (<= 0 v3.5) (< v3.5 n)) a!1))))
(let ((a!3 (=> (and (<= 1 v3.3)
                    (< v3.3 (+ n 1))
                    (> (self.net v3.1 v3.2 v3.3) 0))
               a!2)))
  (=> (and (<= 0 v3.1) (< v3.1 n)) (=> (and (<= 0 v3.2) (< v3.2 n)) a!3))))))
(assert (let ((a!1 (ite (< (+ i!45 1) 0)
                (+ (+ i!45 1) n)
                (ite (< (+ i!45 1) n) (+ i!45 1) (- (+ i!45 1) n)))))
(let ((a!2 (ite (and (and true true true)
                     (= i!45 v3.1)
                     (= a!1 v3.2)
                     (= (self.identity i!45) v3.3))
                (+ (self.net i!45 a!1 (self.identity i!45)) 1)
                (self.net v3.1 v3.2 v3.3)))
      (a!3 (ite (and (and true true true)
                     (= i!45 v3.4)
                     (= a!1 v3.5)
                     (= (self.identity i!45) v3.6))
                (+ (self.net i!45 a!1 (self.identity i!45)) 1)
                (self.net v3.4 v3.5 v3.6))))
(let ((a!4 (=> (and (<= 1 v3.6) (< v3.6 (+ n 1)) (> a!3 0))
               (=> (and (= v3.3 v3.6) (> v3.3 0)) (= v3.1 v3.4)))))
(let ((a!5 (=> (and (<= 0 v3.4) (< v3.4 n))
               (=> (and (<= 0 v3.5) (< v3.5 n)) a!4))))
(let ((a!6 (=> (and (<= 1 v3.3) (< v3.3 (+ n 1)) (> a!2 0)) a!5)))
(let ((a!7 (=> (and (<= 0 v3.1) (< v3.1 n))
               (=> (and (<= 0 v3.2) (< v3.2 n)) a!6))))
  (not a!7))))))))
(check-sat)
(pop 1)
(push 1)
(echo "on_identity keeps: lemma 3")
(assert |lemma 1|)
(assert |lemma 6|)
(assert |lemma 2|)
(assert |lemma 3|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!46)
     (< i!46 n)
     (<= 0 sender!47)
     (< sender!47 n)
     (<= 1 candidate!48)
     (< candidate!48 (+ n 1))
     (> (self.net sender!47 i!46 candidate!48) 0)
     true
     (not false)))
(assert (let ((a!1 (=> (and (<= 1 v3.6)
                    (< v3.6 (+ n 1))
                    (> (self.net v3.4 v3.5 v3.6) 0))
               (=> (and (= v3.3 v3.6) (> v3.3 0)) (= v3.1 v3.4)))))
(let ((a!2 (=> (and (<= 0 v3.4) (< v3.4 n))
               (=> (and (<= 0 v3.5) (< v3.5 n)) a!1))))
(let ((a!3 (=> (and (<= 1 v3.3)
                    (< v3.3 (+ n 1))
                    (> (self.net v3.1 v3.2 v3.3) 0))
               a!2)))
  (=> (and (<= 0 v3.1) (< v3.1 n)) (=> (and (<= 0 v3.2) (< v3.2 n)) a!3))))))
(assert (let ((a!1 (and true (not (= candidate!48 (self.identity i!46)))))
      (a!3 (ite (and true (= candidate!48 (self.identity i!46)) (= i!46 i!46))
                |type chang_roberts.Status.LEADER|
                (self.status i!46)))
      (a!5 (ite (< (+ i!46 1) 0)
                (+ (+ i!46 1) n)
                (ite (< (+ i!46 1) n) (+ i!46 1) (- (+ i!46 1) n)))))
(let ((a!2 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!6 (ite (and true
                     (= sender!47 i!46)
                     (= i!46 a!5)
                     (= candidate!48 (self.identity i!46)))
                (+ (self.net sender!47 i!46 candidate!48) (- 1))
                (self.net i!46 a!5 (self.identity i!46))))
      (a!7 (and (and a!1 (> candidate!48 (self.identity i!46))) (and true true)))
      (a!8 (+ (ite (and true
                        (= sender!47 i!46)
                        (= i!46 a!5)
                        (= candidate!48 candidate!48))
                   (+ (self.net sender!47 i!46 candidate!48) (- 1))
                   (self.net i!46 a!5 candidate!48))
              1)))
(let ((a!4 (and a!1
                (not (> candidate!48 (self.identity i!46)))
                (= (ite a!2 |type chang_roberts.Status.PARTICIPANT| a!3)
                   |type chang_roberts.Status.NONPARTICIPANT|)
                (and true true)))
      (a!9 (ite (and a!7 (= i!46 v3.1) (= a!5 v3.2) (= candidate!48 v3.3))
                a!8
                (ite (and true
                          (= sender!47 v3.1)
                          (= i!46 v3.2)
                          (= candidate!48 v3.3))
                     (+ (self.net sender!47 i!46 candidate!48) (- 1))
                     (self.net v3.1 v3.2 v3.3))))
      (a!11 (ite (and a!7 (= i!46 v3.4) (= a!5 v3.5) (= candidate!48 v3.6))
                 a!8
                 (ite (and true
                           (= sender!47 v3.4)
                           (= i!46 v3.5)
                           (= candidate!48 v3.6))
                      (+ (self.net sender!47 i!46 candidate!48) (- 1))
                      (self.net v3.4 v3.5 v3.6)))))
(let ((a!10 (ite (and a!4
                      (= i!46 v3.1)
                      (= a!5 v3.2)
                      (= (self.identity i!46) v3.3))
                 (+ a!6 1)
                 a!9))
      (a!12 (ite (and a!4
                      (= i!46 v3.4)
                      (= a!5 v3.5)
                      (= (self.identity i!46) v3.6))
                 (+ a!6 1)
                 a!11)))
(let ((a!13 (=> (and (<= 1 v3.6) (< v3.6 (+ n 1)) (> a!12 0))
                (=> (and (= v3.3 v3.6) (> v3.3 0)) (= v3.1 v3.4)))))
(let ((a!14 (=> (and (<= 0 v3.4) (< v3.4 n))
                (=> (and (<= 0 v3.5) (< v3.5 n)) a!13))))
(let ((a!15 (=> (and (<= 1 v3.3) (< v3.3 (+ n 1)) (> a!10 0)) a!14)))
(let ((a!16 (=> (and (<= 0 v3.1) (< v3.1 n))
                (=> (and (<= 0 v3.2) (< v3.2 n)) a!15))))
  (not a!16))))))))))
(check-sat)
(pop 1)
(push 1)
(echo "the beginning keeps: lemma 4")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert true)
(assert (let ((a!1 (exists ((v0.1 Int) (v0.2 Int) (v0.3 Int))
             (! (and (<= 0 v0.1)
                     (< v0.1 n)
                     (exists ((v0.4 Int) (v0.5 Int))
                       (! (let ((a!1 (exists ((v0.6 Int))
                                       (and (<= 1 v0.6)
                                            (< v0.6 (+ n 1))
                                            (> 0 0)
                                            (= v0.6 n)))))
                            (and (<= 0 v0.4) (< v0.4 n) a!1))
                          :pattern ((self.net v0.1 v0.4 v0.5)))))
                :pattern ((self.net v0.1 v0.2 v0.3))))))
(let ((a!2 (=> (and (= (self.identity v4.1) n))
               (or (not (= |type chang_roberts.Status.NONPARTICIPANT|
                           |type chang_roberts.Status.PARTICIPANT|))
                   a!1))))
  (not (=> (and (<= 0 v4.1) (< v4.1 n)) a!2)))))
(check-sat)
(pop 1)
(push 1)
(echo "stand keeps: lemma 4")
(assert |lemma 1|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!45)
     (< i!45 n)
     true
     (not false)
     (= (self.status i!45) |type chang_roberts.Status.NONPARTICIPANT|)))
(assert (let ((a!1 (exists ((v0.1 Int) (v0.2 Int) (v0.3 Int))
             (! (and (<= 0 v0.1)
                     (< v0.1 n)
                     (exists ((v0.4 Int) (v0.5 Int))
                       (! (let ((a!1 (exists ((v0.6 Int))
                                       (and (<= 1 v0.6)
                                            (< v0.6 (+ n 1))
                                            (> (self.net v0.1 v0.4 v0.6) 0)
                                            (= v0.6 n)))))
                            (and (<= 0 v0.4) (< v0.4 n) a!1))
                          :pattern ((self.net v0.1 v0.4 v0.5)))))
                :pattern ((self.net v0.1 v0.2 v0.3))))))
(let ((a!2 (or (not (= (self.status v4.1)
                       |type chang_roberts.Status.PARTICIPANT|))
               a!1)))
(let ((a!3 (=> (and (= (self.identity v4.1) n)) a!2)))
  (=> (and (<= 0 v4.1) (< v4.1 n)) a!3)))))
(assert (let ((a!1 (= (ite (and true (= i!45 v4.1))
                   |type chang_roberts.Status.PARTICIPANT|
                   (self.status v4.1))
              |type chang_roberts.Status.PARTICIPANT|))
      (a!2 (exists ((v0.1 Int) (v0.2 Int) (v0.3 Int))
             (! (and (<= 0 v0.1)
                     (< v0.1 n)
                     (exists ((v0.4 Int) (v0.5 Int))
                       (! (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (ite (< (+ i!45 1) 0)
                                                       (+ (+ i!45 1) n)
                                                       (ite (< (+ i!45 1) n)
                                                            (+ i!45 1)
                                                            (- (+ i!45 1) n)))))
                                       (let ((a!2 (ite (and true
                                                            true
                                                            true
                                                            (= i!45 v0.1)
                                                            (= a!1 v0.4)
                                                            (= (self.identity i!45)
                                                               v0.6))
                                                       (+ (self.net i!45
                                                                    a!1
                                                                    (self.identity i!45))
                                                          1)
                                                       (self.net v0.1 v0.4 v0.6))))
                                         (and (<= 1 v0.6)
                                              (< v0.6 (+ n 1))
                                              (> a!2 0)
                                              (= v0.6 n)))))))
                            (and (<= 0 v0.4) (< v0.4 n) a!1))
                          :pattern ((self.net v0.1 v0.4 v0.5)))))
                :pattern ((self.net v0.1 v0.2 v0.3))))))
(let ((a!3 (=> (and (= (self.identity v4.1) n)) (or (not a!1) a!2))))
  (not (=> (and (<= 0 v4.1) (< v4.1 n)) a!3)))))
(check-sat)
(pop 1)
(push 1)
(echo "on_identity keeps: lemma 4")
(assert |lemma 1|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!46)
     (< i!46 n)
     (<= 0 sender!47)
     (< sender!47 n)
     (<= 1 candidate!48)
     (< candidate!48 (+ n 1))
     (> (self.net sender!47 i!46 candidate!48) 0)
     true
     (not false)))
(assert (let ((a!1 (exists ((v0.1 Int) (v0.2 Int) (v0.3 Int))
             (! (and (<= 0 v0.1)
                     (< v0.1 n)
                     (exists ((v0.4 Int) (v0.5 Int))
                       (! (let ((a!1 (exists ((v0.6 Int))
                                       (and (<= 1 v0.6)
                                            (< v0.6 (+ n 1))
                                            (> (self.net v0.1 v0.4 v0.6) 0)
                                            (= v0.6 n)))))
                            (and (<= 0 v0.4) (< v0.4 n) a!1))
                          :pattern ((self.net v0.1 v0.4 v0.5)))))
                :pattern ((self.net v0.1 v0.2 v0.3))))))
(let ((a!2 (or (not (= (self.status v4.1)
                       |type chang_roberts.Status.PARTICIPANT|))
               a!1)))
(let ((a!3 (=> (and (= (self.identity v4.1) n)) a!2)))
  (=> (and (<= 0 v4.1) (< v4.1 n)) a!3)))))
(assert (let ((a!1 (and true (not (= candidate!48 (self.identity i!46)))))
      (a!3 (and (and true (= candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!7 (and (and true (= candidate!48 (self.identity i!46))) (= i!46 v4.1)))
      (a!9 (exists ((v0.1 Int) (v0.2 Int) (v0.3 Int))
             (! (and (<= 0 v0.1)
                     (< v0.1 n)
                     (exists ((v0.4 Int) (v0.5 Int))
                       (! (let ((a!1 (exists ((v0.6 Int))
                                       (let ((a!1 (and true
                                                       (not (= candidate!48
                                                               (self.identity i!46)))))
                                             (a!3 (and (and true
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!6 (ite (< (+ i!46 1) 0)
                                                       (+ (+ i!46 1) n)
                                                       (ite (< (+ i!46 1) n)
                                                            (+ i!46 1)
                                                            (- (+ i!46 1) n)))))
                                       (let ((a!2 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (= i!46 i!46)))
                                             (a!7 (ite (and true
                                                            (= sender!47 i!46)
                                                            (= i!46 a!6)
                                                            (= candidate!48
                                                               (self.identity i!46)))
                                                       (+ (self.net sender!47
                                                                    i!46
                                                                    candidate!48)
                                                          (- 1))
                                                       (self.net i!46
                                                                 a!6
                                                                 (self.identity i!46))))
                                             (a!8 (and (and a!1
                                                            (> candidate!48
                                                               (self.identity i!46)))
                                                       (and true true)
                                                       (= i!46 v0.1)
                                                       (= a!6 v0.4)
                                                       (= candidate!48 v0.6)))
                                             (a!9 (+ (ite (and true
                                                               (= sender!47
                                                                  i!46)
                                                               (= i!46 a!6)
                                                               (= candidate!48
                                                                  candidate!48))
                                                          (+ (self.net sender!47
                                                                       i!46
                                                                       candidate!48)
                                                             (- 1))
                                                          (self.net i!46
                                                                    a!6
                                                                    candidate!48))
                                                     1)))
                                       (let ((a!4 (= (ite a!2
                                                          |type chang_roberts.Status.PARTICIPANT|
                                                          (ite a!3
                                                               |type chang_roberts.Status.LEADER|
                                                               (self.status i!46)))
                                                     |type chang_roberts.Status.NONPARTICIPANT|))
                                             (a!10 (ite a!8
                                                        a!9
                                                        (ite (and true
                                                                  (= sender!47
                                                                     v0.1)
                                                                  (= i!46 v0.4)
                                                                  (= candidate!48
                                                                     v0.6))
                                                             (+ (self.net sender!47
                                                                          i!46
                                                                          candidate!48)
                                                                (- 1))
                                                             (self.net v0.1
                                                                       v0.4
                                                                       v0.6)))))
                                       (let ((a!5 (and a!1
                                                       (not (> candidate!48
                                                               (self.identity i!46)))
                                                       a!4)))
                                       (let ((a!11 (ite (and a!5
                                                             (and true true)
                                                             (= i!46 v0.1)
                                                             (= a!6 v0.4)
                                                             (= (self.identity i!46)
                                                                v0.6))
                                                        (+ a!7 1)
                                                        a!10)))
                                         (and (<= 1 v0.6)
                                              (< v0.6 (+ n 1))
                                              (> a!11 0)
                                              (= v0.6 n))))))))))
                            (and (<= 0 v0.4) (< v0.4 n) a!1))
                          :pattern ((self.net v0.1 v0.4 v0.5)))))
                :pattern ((self.net v0.1 v0.2 v0.3))))))
(let ((a!2 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!6 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 v4.1))))
(let ((a!4 (= (ite a!2
                   |type chang_roberts.Status.PARTICIPANT|
                   (ite a!3
                        |type chang_roberts.Status.LEADER|
                        (self.status i!46)))
              |type chang_roberts.Status.NONPARTICIPANT|)))
(let ((a!5 (and a!1 (not (> candidate!48 (self.identity i!46))) a!4)))
(let ((a!8 (ite (and a!5 (= i!46 v4.1))
                |type chang_roberts.Status.PARTICIPANT|
                (ite a!6
                     |type chang_roberts.Status.PARTICIPANT|
                     (ite a!7
                          |type chang_roberts.Status.LEADER|
                          (self.status v4.1))))))
(let ((a!10 (=> (and (= (self.identity v4.1) n))
                (or (not (= a!8 |type chang_roberts.Status.PARTICIPANT|)) a!9))))
  (not (=> (and (<= 0 v4.1) (< v4.1 n)) a!10)))))))))
(check-sat)
(pop 1)
(push 1)
(echo "the beginning keeps: lemma 5")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert true)
(assert (let ((a!1 (exists ((v0.1 Int))
             (and (<= 0 v0.1) (< v0.1 n) (= (self.identity v0.1) n)))))
  (not a!1)))
(check-sat)
(pop 1)
(push 1)
(echo "stand keeps: lemma 5")
(assert |lemma 5|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!45)
     (< i!45 n)
     true
     (not false)
     (= (self.status i!45) |type chang_roberts.Status.NONPARTICIPANT|)))
(assert (exists ((v0.1 Int)) (and (<= 0 v0.1) (< v0.1 n) (= (self.identity v0.1) n))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (and (<= 0 v0.1) (< v0.1 n) (= (self.identity v0.1) n)))))
  (not a!1)))
(check-sat)
(pop 1)
(push 1)
(echo "on_identity keeps: lemma 5")
(assert |lemma 5|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!46)
     (< i!46 n)
     (<= 0 sender!47)
     (< sender!47 n)
     (<= 1 candidate!48)
     (< candidate!48 (+ n 1))
     (> (self.net sender!47 i!46 candidate!48) 0)
     true
     (not false)))
(assert (exists ((v0.1 Int)) (and (<= 0 v0.1) (< v0.1 n) (= (self.identity v0.1) n))))
(assert (let ((a!1 (exists ((v0.1 Int))
             (and (<= 0 v0.1) (< v0.1 n) (= (self.identity v0.1) n)))))
  (not a!1)))
(check-sat)
(pop 1)
(push 1)
(echo "the beginning keeps: lemma 6")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert true)
(assert (let ((a!1 (=> (and (= v6.3 (self.identity v6.4)))
               (= |type chang_roberts.Status.NONPARTICIPANT|
                  |type chang_roberts.Status.PARTICIPANT|))))
(let ((a!2 (=> (and (<= 1 v6.3) (< v6.3 (+ n 1)) (> 0 0))
               (=> (and (<= 0 v6.4) (< v6.4 n)) a!1))))
(let ((a!3 (=> (and (<= 0 v6.1) (< v6.1 n))
               (=> (and (<= 0 v6.2) (< v6.2 n)) a!2))))
  (not a!3)))))
(check-sat)
(pop 1)
(push 1)
(echo "stand keeps: lemma 6")
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!45)
     (< i!45 n)
     true
     (not false)
     (= (self.status i!45) |type chang_roberts.Status.NONPARTICIPANT|)))
(assert (let ((a!1 (=> (and (= v6.3 (self.identity v6.4)))
               (= (self.status v6.4) |type chang_roberts.Status.PARTICIPANT|))))
(let ((a!2 (=> (and (<= 1 v6.3)
                    (< v6.3 (+ n 1))
                    (> (self.net v6.1 v6.2 v6.3) 0))
               (=> (and (<= 0 v6.4) (< v6.4 n)) a!1))))
  (=> (and (<= 0 v6.1) (< v6.1 n)) (=> (and (<= 0 v6.2) (< v6.2 n)) a!2)))))
(assert (let ((a!1 (ite (< (+ i!45 1) 0)
                (+ (+ i!45 1) n)
                (ite (< (+ i!45 1) n) (+ i!45 1) (- (+ i!45 1) n))))
      (a!3 (= (ite (and true (= i!45 v6.4))
                   |type chang_roberts.Status.PARTICIPANT|
                   (self.status v6.4))
              |type chang_roberts.Status.PARTICIPANT|)))
(let ((a!2 (ite (and true
                     true
                     true
                     (= i!45 v6.1)
                     (= a!1 v6.2)
                     (= (self.identity i!45) v6.3))
                (+ (self.net i!45 a!1 (self.identity i!45)) 1)
                (self.net v6.1 v6.2 v6.3)))
      (a!4 (=> (and (= v6.3 (self.identity v6.4))) a!3)))
(let ((a!5 (=> (and (<= 1 v6.3) (< v6.3 (+ n 1)) (> a!2 0))
               (=> (and (<= 0 v6.4) (< v6.4 n)) a!4))))
(let ((a!6 (=> (and (<= 0 v6.1) (< v6.1 n))
               (=> (and (<= 0 v6.2) (< v6.2 n)) a!5))))
  (not a!6))))))
(check-sat)
(pop 1)
(push 1)
(echo "on_identity keeps: lemma 6")
(assert |lemma 1|)
(assert |lemma 6|)
(assert |lemma 2|)
(assert |lemma 3|)
(assert (>= n 1))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (> 1 nobody))
(assert (> 0 nobody))
(assert (> 1 nobody))
(assert (and (<= 0 self.hangs_left) (> 1 self.hangs_left)))
(assert (forall ((v0.1 Int))
  (and (<= 1 (self.identity v0.1)) (< (self.identity v0.1) (+ n 1)))))
(assert (forall ((v0.1 Int) (v0.2 Int) (v0.3 Int)) (<= 0 (self.net v0.1 v0.2 v0.3))))
(assert (forall ((v0.1 Int))
  (=> (and (<= 0 v0.1) (< v0.1 n))
      (= (|owner of self.identity| (self.identity v0.1)) v0.1))))
(assert (forall ((v0.1 Int))
  (let ((a!1 (and (<= 0 (|owner of self.identity| v0.1))
                  (< (|owner of self.identity| v0.1) n)
                  (= (self.identity (|owner of self.identity| v0.1)) v0.1))))
    (=> (and (<= 1 v0.1) (< v0.1 (+ n 1))) a!1))))
(assert (and true
     (<= 0 i!46)
     (< i!46 n)
     (<= 0 sender!47)
     (< sender!47 n)
     (<= 1 candidate!48)
     (< candidate!48 (+ n 1))
     (> (self.net sender!47 i!46 candidate!48) 0)
     true
     (not false)))
(assert (let ((a!1 (=> (and (= v6.3 (self.identity v6.4)))
               (= (self.status v6.4) |type chang_roberts.Status.PARTICIPANT|))))
(let ((a!2 (=> (and (<= 1 v6.3)
                    (< v6.3 (+ n 1))
                    (> (self.net v6.1 v6.2 v6.3) 0))
               (=> (and (<= 0 v6.4) (< v6.4 n)) a!1))))
  (=> (and (<= 0 v6.1) (< v6.1 n)) (=> (and (<= 0 v6.2) (< v6.2 n)) a!2)))))
(assert (let ((a!1 (and true (not (= candidate!48 (self.identity i!46)))))
      (a!3 (and (and true (= candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!6 (ite (< (+ i!46 1) 0)
                (+ (+ i!46 1) n)
                (ite (< (+ i!46 1) n) (+ i!46 1) (- (+ i!46 1) n))))
      (a!13 (and (and true (= candidate!48 (self.identity i!46))) (= i!46 v6.4))))
(let ((a!2 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 i!46)))
      (a!7 (ite (and true
                     (= sender!47 i!46)
                     (= i!46 a!6)
                     (= candidate!48 (self.identity i!46)))
                (+ (self.net sender!47 i!46 candidate!48) (- 1))
                (self.net i!46 a!6 (self.identity i!46))))
      (a!8 (and (and a!1 (> candidate!48 (self.identity i!46)))
                (and true true)
                (= i!46 v6.1)
                (= a!6 v6.2)
                (= candidate!48 v6.3)))
      (a!9 (+ (ite (and true
                        (= sender!47 i!46)
                        (= i!46 a!6)
                        (= candidate!48 candidate!48))
                   (+ (self.net sender!47 i!46 candidate!48) (- 1))
                   (self.net i!46 a!6 candidate!48))
              1))
      (a!12 (and (and a!1 (> candidate!48 (self.identity i!46))) (= i!46 v6.4))))
(let ((a!4 (= (ite a!2
                   |type chang_roberts.Status.PARTICIPANT|
                   (ite a!3
                        |type chang_roberts.Status.LEADER|
                        (self.status i!46)))
              |type chang_roberts.Status.NONPARTICIPANT|))
      (a!10 (ite a!8
                 a!9
                 (ite (and true
                           (= sender!47 v6.1)
                           (= i!46 v6.2)
                           (= candidate!48 v6.3))
                      (+ (self.net sender!47 i!46 candidate!48) (- 1))
                      (self.net v6.1 v6.2 v6.3)))))
(let ((a!5 (and a!1 (not (> candidate!48 (self.identity i!46))) a!4)))
(let ((a!11 (ite (and a!5
                      (and true true)
                      (= i!46 v6.1)
                      (= a!6 v6.2)
                      (= (self.identity i!46) v6.3))
                 (+ a!7 1)
                 a!10))
      (a!14 (ite (and a!5 (= i!46 v6.4))
                 |type chang_roberts.Status.PARTICIPANT|
                 (ite a!12
                      |type chang_roberts.Status.PARTICIPANT|
                      (ite a!13
                           |type chang_roberts.Status.LEADER|
                           (self.status v6.4))))))
(let ((a!15 (=> (and (= v6.3 (self.identity v6.4)))
                (= a!14 |type chang_roberts.Status.PARTICIPANT|))))
(let ((a!16 (=> (and (<= 1 v6.3) (< v6.3 (+ n 1)) (> a!11 0))
                (=> (and (<= 0 v6.4) (< v6.4 n)) a!15))))
(let ((a!17 (=> (and (<= 0 v6.1) (< v6.1 n))
                (=> (and (<= 0 v6.2) (< v6.2 n)) a!16))))
  (not a!17))))))))))
(check-sat)
(pop 1)
