; Conclave certificate, form 1: lemmas and stabilizing signals
; model: ./limited_models.py:Dead
; parameters: n=2
; property: goal
; version: 0.6.0
; open errors: ["NONE"]
; lemmas: ["close", "tied"]
; level: ["bit 0 of alive[0]", "bit 0 of alive[1]", "bit 0 of crashes_left", "not bit 3 of tries[0]", "not bit 3 of tries[1]", "the guard of crash(i=0)", "the guard of crash(i=1)", "the guard of retry(i=0)", "the guard of retry(i=1)"]
; level: ["not bit 0 of alive[0]", "not bit 0 of alive[1]", "not bit 0 of crashes_left", "not bit 2 of tries[0]", "bit 3 of tries[0]", "not bit 2 of tries[1]", "bit 3 of tries[1]", "not the guard of crash(i=0)", "not the guard of crash(i=1)", "not the guard of retry(i=0)", "not the guard of retry(i=1)"]
; level: ["not bit 1 of tries[0]", "bit 2 of tries[0]", "not bit 1 of tries[1]", "bit 2 of tries[1]"]
; level: ["not bit 0 of tries[0]", "bit 1 of tries[0]", "not bit 0 of tries[1]", "bit 1 of tries[1]"]
; Numbers are held as their distance from the least value of their type.
(set-logic QF_BV)
(declare-const |alive[0]| Bool)
(declare-const |alive[1]| Bool)
(declare-const crashes_left (_ BitVec 1))
(declare-const |term[0]| (_ BitVec 2))
(declare-const |term[1]| (_ BitVec 2))
(declare-const |tries[0]| (_ BitVec 4))
(declare-const |tries[1]| (_ BitVec 4))
(declare-const |alive[0]'| Bool)
(declare-const |alive[1]'| Bool)
(declare-const |crashes_left'| (_ BitVec 1))
(declare-const |term[0]'| (_ BitVec 2))
(declare-const |term[1]'| (_ BitVec 2))
(declare-const |tries[0]'| (_ BitVec 4))
(declare-const |tries[1]'| (_ BitVec 4))
(define-fun |step 0| () Bool (let ((a!1 (not (and |alive[0]|
                     (not (= crashes_left #b0))
                     (not (= crashes_left #b1))))))
  (and |alive[0]|
       (not (= crashes_left #b0))
       a!1
       (not |alive[0]'|)
       (= |alive[1]'| |alive[1]|)
       (= |crashes_left'| #b0)
       (= |term[0]'| |term[0]|)
       (= |term[1]'| |term[1]|)
       (= |tries[0]'| |tries[0]|)
       (= |tries[1]'| |tries[1]|))))
(define-fun |step 1| () Bool (let ((a!1 (not (and |alive[1]|
                     (not (= crashes_left #b0))
                     (not (= crashes_left #b1))))))
  (and |alive[1]|
       (not (= crashes_left #b0))
       a!1
       (= |alive[0]'| |alive[0]|)
       (not |alive[1]'|)
       (= |crashes_left'| #b0)
       (= |term[0]'| |term[0]|)
       (= |term[1]'| |term[1]|)
       (= |tries[0]'| |tries[0]|)
       (= |tries[1]'| |tries[1]|))))
(define-fun |step 2| () Bool (let ((a!1 (not (and |alive[0]|
                     (not (bvule #x9 |tries[0]|))
                     (not (bvule |tries[0]| #x8))))))
  (and |alive[0]|
       (not (bvule #x9 |tries[0]|))
       (bvule |term[0]| #b10)
       a!1
       (= |alive[0]'| |alive[0]|)
       (= |alive[1]'| |alive[1]|)
       (= |crashes_left'| crashes_left)
       (= |term[0]'| (bvadd #b01 |term[0]|))
       (= |term[1]'| |term[1]|)
       (= |tries[0]'| (bvadd #x1 |tries[0]|))
       (= |tries[1]'| |tries[1]|))))
(define-fun |step 3| () Bool (let ((a!1 (not (and |alive[1]|
                     (not (bvule #x9 |tries[1]|))
                     (not (bvule |tries[1]| #x8))))))
  (and |alive[1]|
       (not (bvule #x9 |tries[1]|))
       (bvule |term[1]| #b10)
       a!1
       (= |alive[0]'| |alive[0]|)
       (= |alive[1]'| |alive[1]|)
       (= |crashes_left'| crashes_left)
       (= |term[0]'| |term[0]|)
       (= |term[1]'| (bvadd #b01 |term[1]|))
       (= |tries[0]'| |tries[0]|)
       (= |tries[1]'| (bvadd #x1 |tries[1]|)))))
(define-fun |the invariant| () Bool (let ((a!1 (bvule #b10010
                  (bvadd #b01001
                         (concat #b0 |tries[0]|)
                         (bvmul #b11111 (concat #b0 |tries[1]|)))))
      (a!2 (concat #b00
                   (bvadd #b011
                          (concat #b0 |term[0]|)
                          (bvmul #b111 (concat #b0 |term[1]|))))))
(let ((a!3 (= (bvadd (concat #b0 |tries[0]|)
                     (bvmul #b11111 (concat #b0 |tries[1]|)))
              (bvadd #b11101 a!2))))
  (and (bvule |tries[0]| #x9) (bvule |tries[1]| #x9) (not a!1) a!3))))
(define-fun |the invariant after the step| () Bool (let ((a!1 (bvule #b10010
                  (bvadd #b01001
                         (concat #b0 |tries[0]'|)
                         (bvmul #b11111 (concat #b0 |tries[1]'|)))))
      (a!2 (concat #b00
                   (bvadd #b011
                          (concat #b0 |term[0]'|)
                          (bvmul #b111 (concat #b0 |term[1]'|))))))
(let ((a!3 (= (bvadd (concat #b0 |tries[0]'|)
                     (bvmul #b11111 (concat #b0 |tries[1]'|)))
              (bvadd #b11101 a!2))))
  (and (bvule |tries[0]'| #x9) (bvule |tries[1]'| #x9) (not a!1) a!3))))
(define-fun |initial state| () Bool (and (bvule |tries[0]| #x9)
     (bvule |tries[1]| #x9)
     |alive[0]|
     |alive[1]|
     (= crashes_left #b1)
     (= |term[0]| #b00)
     (= |term[1]| #b00)
     (= |tries[0]| #x0)
     (= |tries[1]| #x0)))
(define-fun |bad state| () Bool (let ((a!1 (and |alive[0]|
                (not (bvule #x9 |tries[0]|))
                (not (bvule |tries[0]| #x8))))
      (a!2 (and |alive[1]|
                (not (bvule #x9 |tries[1]|))
                (not (bvule |tries[1]| #x8))))
      (a!4 (bvule #b10010
                  (bvadd #b01001
                         (concat #b0 |tries[0]|)
                         (bvmul #b11111 (concat #b0 |tries[1]|))))))
(let ((a!3 (or a!1
               a!2
               (and (not (bvule |term[0]| #b10))
                    |alive[0]|
                    (not (bvule #x9 |tries[0]|))
                    (not a!1))
               (and (not (bvule |term[1]| #b10))
                    |alive[1]|
                    (not (bvule #x9 |tries[1]|))
                    (not a!2))
               (and |alive[0]|
                    (not (bvule #x9 |tries[0]|))
                    (bvule |term[0]| #b10))
               (and |alive[1]|
                    (not (bvule #x9 |tries[1]|))
                    (bvule |term[1]| #b10)))))
  (and (not a!3) a!4))))
(define-fun |model error| () Bool (or (and |alive[0]| (not (= crashes_left #b0)) (not (= crashes_left #b1)))
    (and |alive[1]| (not (= crashes_left #b0)) (not (= crashes_left #b1)))
    (and |alive[0]| (not (bvule #x9 |tries[0]|)) (not (bvule |tries[0]| #x8)))
    (and |alive[1]| (not (bvule #x9 |tries[1]|)) (not (bvule |tries[1]| #x8)))))
(define-fun |is fulfilled| () Bool false)
(define-fun |the rank falls| () Bool (let ((a!1 (or (not (= ((_ extract 3 3) |tries[0]|) #b1))
               (= ((_ extract 3 3) |tries[0]'|) #b1)))
      (a!2 (or (not (= ((_ extract 3 3) |tries[1]|) #b1))
               (= ((_ extract 3 3) |tries[1]'|) #b1)))
      (a!3 (or (not (and |alive[0]'| (= |crashes_left'| #b1)))
               (and |alive[0]| (= crashes_left #b1))))
      (a!4 (or (not (and |alive[1]'| (= |crashes_left'| #b1)))
               (and |alive[1]| (= crashes_left #b1))))
      (a!5 (and (= ((_ extract 0 0) |tries[0]'|) #b1)
                (not (= ((_ extract 1 1) |tries[0]'|) #b1))))
      (a!10 (and (= ((_ extract 0 0) |tries[0]|) #b1)
                 (not (= ((_ extract 1 1) |tries[0]|) #b1))))
      (a!15 (and (= ((_ extract 0 0) |tries[1]'|) #b1)
                 (not (= ((_ extract 1 1) |tries[1]'|) #b1))))
      (a!20 (and (= ((_ extract 0 0) |tries[1]|) #b1)
                 (not (= ((_ extract 1 1) |tries[1]|) #b1))))
      (a!25 (and (not (= ((_ extract 3 3) |tries[1]|) #b1))
                 (= ((_ extract 3 3) |tries[1]'|) #b1)))
      (a!26 (and |alive[0]|
                 (= crashes_left #b1)
                 (not (and |alive[0]'| (= |crashes_left'| #b1)))))
      (a!27 (and |alive[1]|
                 (= crashes_left #b1)
                 (not (and |alive[1]'| (= |crashes_left'| #b1)))))
      (a!28 (and (not (= ((_ extract 3 3) |tries[0]|) #b1))
                 (= ((_ extract 3 3) |tries[0]'|) #b1)))
      (a!29 (or (not (= ((_ extract 2 2) |tries[0]|) #b1))
                (= ((_ extract 2 2) |tries[0]'|) #b1)))
      (a!30 (or (not (= ((_ extract 3 3) |tries[0]'|) #b1))
                (= ((_ extract 3 3) |tries[0]|) #b1)))
      (a!31 (or (not (= ((_ extract 2 2) |tries[1]|) #b1))
                (= ((_ extract 2 2) |tries[1]'|) #b1)))
      (a!32 (or (not (= ((_ extract 3 3) |tries[1]'|) #b1))
                (= ((_ extract 3 3) |tries[1]|) #b1)))
      (a!33 (or (and |alive[0]'| (= |crashes_left'| #b1))
                (not (and |alive[0]| (= crashes_left #b1)))))
      (a!34 (or (and |alive[1]'| (= |crashes_left'| #b1))
                (not (and |alive[1]| (= crashes_left #b1)))))
      (a!35 (and (= ((_ extract 3 3) |tries[0]|) #b1)
                 (not (= ((_ extract 3 3) |tries[0]'|) #b1))))
      (a!36 (and (= ((_ extract 3 3) |tries[1]|) #b1)
                 (not (= ((_ extract 3 3) |tries[1]'|) #b1))))
      (a!37 (and (not (= ((_ extract 2 2) |tries[0]|) #b1))
                 (= ((_ extract 2 2) |tries[0]'|) #b1)))
      (a!38 (and (not (= ((_ extract 2 2) |tries[1]|) #b1))
                 (= ((_ extract 2 2) |tries[1]'|) #b1)))
      (a!39 (and (not (and |alive[0]| (= crashes_left #b1)))
                 |alive[0]'|
                 (= |crashes_left'| #b1)))
      (a!40 (and (not (and |alive[1]| (= crashes_left #b1)))
                 |alive[1]'|
                 (= |crashes_left'| #b1)))
      (a!41 (or (= ((_ extract 1 1) |tries[0]'|) #b1)
                (not (= ((_ extract 1 1) |tries[0]|) #b1))))
      (a!42 (or (not (= ((_ extract 2 2) |tries[0]'|) #b1))
                (= ((_ extract 2 2) |tries[0]|) #b1)))
      (a!43 (or (not (= ((_ extract 1 1) |tries[1]|) #b1))
                (= ((_ extract 1 1) |tries[1]'|) #b1)))
      (a!44 (or (not (= ((_ extract 2 2) |tries[1]'|) #b1))
                (= ((_ extract 2 2) |tries[1]|) #b1)))
      (a!45 (and (= ((_ extract 2 2) |tries[0]|) #b1)
                 (not (= ((_ extract 2 2) |tries[0]'|) #b1))))
      (a!46 (and (= ((_ extract 2 2) |tries[1]|) #b1)
                 (not (= ((_ extract 2 2) |tries[1]'|) #b1))))
      (a!47 (and (not (= ((_ extract 1 1) |tries[0]|) #b1))
                 (= ((_ extract 1 1) |tries[0]'|) #b1)))
      (a!48 (and (not (= ((_ extract 1 1) |tries[1]|) #b1))
                 (= ((_ extract 1 1) |tries[1]'|) #b1)))
      (a!49 (or (= ((_ extract 0 0) |tries[0]'|) #b1)
                (not (= ((_ extract 0 0) |tries[0]|) #b1))))
      (a!50 (or (not (= ((_ extract 1 1) |tries[0]'|) #b1))
                (= ((_ extract 1 1) |tries[0]|) #b1)))
      (a!51 (or (= ((_ extract 0 0) |tries[1]'|) #b1)
                (not (= ((_ extract 0 0) |tries[1]|) #b1))))
      (a!52 (or (not (= ((_ extract 1 1) |tries[1]'|) #b1))
                (= ((_ extract 1 1) |tries[1]|) #b1)))
      (a!53 (and (= ((_ extract 1 1) |tries[0]|) #b1)
                 (not (= ((_ extract 1 1) |tries[0]'|) #b1))))
      (a!54 (and (= ((_ extract 1 1) |tries[1]|) #b1)
                 (not (= ((_ extract 1 1) |tries[1]'|) #b1))))
      (a!55 (and (not (= ((_ extract 0 0) |tries[0]|) #b1))
                 (= ((_ extract 0 0) |tries[0]'|) #b1)))
      (a!56 (and (not (= ((_ extract 0 0) |tries[1]|) #b1))
                 (= ((_ extract 0 0) |tries[1]'|) #b1))))
(let ((a!6 (and (not (= ((_ extract 1 1) |tries[0]'|) #b1)) (not a!5)))
      (a!11 (and (not (= ((_ extract 1 1) |tries[0]|) #b1)) (not a!10)))
      (a!16 (and (not (= ((_ extract 1 1) |tries[1]'|) #b1)) (not a!15)))
      (a!21 (and (not (= ((_ extract 1 1) |tries[1]|) #b1)) (not a!20)))
      (a!57 (and a!41
                 a!42
                 a!43
                 a!44
                 (or a!45
                     a!46
                     a!47
                     a!48
                     (and a!49 a!50 a!51 a!52 (or a!53 a!54 a!55 a!56))))))
(let ((a!7 (and (not (= ((_ extract 2 2) |tries[0]'|) #b1)) (not a!6)))
      (a!12 (and (not (= ((_ extract 2 2) |tries[0]|) #b1)) (not a!11)))
      (a!17 (and (not (= ((_ extract 2 2) |tries[1]'|) #b1)) (not a!16)))
      (a!22 (and (not (= ((_ extract 2 2) |tries[1]|) #b1)) (not a!21))))
(let ((a!8 (and (not (= ((_ extract 2 2) |tries[0]'|) #b1)) (not a!7)))
      (a!13 (and (not (= ((_ extract 2 2) |tries[0]|) #b1)) (not a!12)))
      (a!18 (and (not (= ((_ extract 2 2) |tries[1]'|) #b1)) (not a!17)))
      (a!23 (and (not (= ((_ extract 2 2) |tries[1]|) #b1)) (not a!22))))
(let ((a!9 (not (and (= ((_ extract 3 3) |tries[0]'|) #b1) (not a!8))))
      (a!14 (not (and (= ((_ extract 3 3) |tries[0]|) #b1) (not a!13))))
      (a!19 (not (and (= ((_ extract 3 3) |tries[1]'|) #b1) (not a!18))))
      (a!24 (not (and (= ((_ extract 3 3) |tries[1]|) #b1) (not a!23)))))
(let ((a!58 (or a!35
                a!36
                (and (not |alive[0]|) |alive[0]'|)
                (and (not |alive[1]|) |alive[1]'|)
                (and (not (= crashes_left #b1)) (= |crashes_left'| #b1))
                a!37
                a!38
                a!39
                a!40
                (and (not (and |alive[0]| a!14)) |alive[0]'| a!9)
                (and (not (and |alive[1]| a!24)) |alive[1]'| a!19)
                a!57)))
(let ((a!59 (and (or |alive[0]'| (not |alive[0]|))
                 (or |alive[1]'| (not |alive[1]|))
                 (or (not (= crashes_left #b1)) (= |crashes_left'| #b1))
                 a!29
                 a!30
                 a!31
                 a!32
                 a!33
                 a!34
                 (or (not (and |alive[0]| a!14)) (and |alive[0]'| a!9))
                 (or (not (and |alive[1]| a!24)) (and |alive[1]'| a!19))
                 a!58)))
(let ((a!60 (or (and |alive[0]| (not |alive[0]'|))
                (and |alive[1]| (not |alive[1]'|))
                a!25
                a!26
                a!27
                (and |alive[0]| a!14 (not (and |alive[0]'| a!9)))
                (and |alive[1]| a!24 (not (and |alive[1]'| a!19)))
                a!28
                (and (= crashes_left #b1) (not (= |crashes_left'| #b1)))
                a!59)))
  (and (or |alive[0]| (not |alive[0]'|))
       (or |alive[1]| (not |alive[1]'|))
       (or (not (= |crashes_left'| #b1)) (= crashes_left #b1))
       a!1
       a!2
       a!3
       a!4
       (or (not (and |alive[0]'| a!9)) (and |alive[0]| a!14))
       (or (not (and |alive[1]'| a!19)) (and |alive[1]| a!24))
       a!60))))))))))
(push 1)
(echo "initiation")
(assert (and |initial state| (not |the invariant|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of crash(i=0)")
(assert (and |the invariant| |step 0| (not |the invariant after the step|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of crash(i=1)")
(assert (and |the invariant| |step 1| (not |the invariant after the step|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of retry(i=0)")
(assert (and |the invariant| |step 2| (not |the invariant after the step|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of retry(i=1)")
(assert (and |the invariant| |step 3| (not |the invariant after the step|)))
(check-sat)
(pop 1)
(push 1)
(echo "no bad state")
(assert (and |the invariant| |bad state|))
(check-sat)
(pop 1)
(push 1)
(echo "no model error")
(assert (and |the invariant| |model error|))
(check-sat)
(pop 1)
(push 1)
(echo "crash(i=0) lowers the rank")
(assert (and |the invariant| (not |is fulfilled|) |step 0| (not |the rank falls|)))
(check-sat)
(pop 1)
(push 1)
(echo "crash(i=1) lowers the rank")
(assert (and |the invariant| (not |is fulfilled|) |step 1| (not |the rank falls|)))
(check-sat)
(pop 1)
(push 1)
(echo "retry(i=0) lowers the rank")
(assert (and |the invariant| (not |is fulfilled|) |step 2| (not |the rank falls|)))
(check-sat)
(pop 1)
(push 1)
(echo "retry(i=1) lowers the rank")
(assert (and |the invariant| (not |is fulfilled|) |step 3| (not |the rank falls|)))
(check-sat)
(pop 1)
