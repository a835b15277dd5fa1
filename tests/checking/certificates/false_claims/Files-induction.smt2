; Conclave certificate, form 1: lemmas and stabilizing signals
; model: ./limited_models.py:Files
; parameters: n=2
; property: goal
; version: 0.6.0
; open errors: ["FULL_LINK"]
; lemmas: ["close", "tied"]
; level: ["files has 1 messages of kind 1", "files has 2 messages of kind 1", "not bit 1 of tries", "tries is 0", "tries is at most 1", "tries is at most 2", "not tries is 3", "tries is at most 3", "not tries is at most 3"]
; Numbers are held as their distance from the least value of their type.
(set-logic QF_BV)
(declare-const |files.used[0]| Bool)
(declare-const |files.used[1]| Bool)
(declare-const |files.item[0]| (_ BitVec 1))
(declare-const |files.item[1]| (_ BitVec 1))
(declare-const tries (_ BitVec 2))
(declare-const |files.used[0]'| Bool)
(declare-const |files.used[1]'| Bool)
(declare-const |files.item[0]'| (_ BitVec 1))
(declare-const |files.item[1]'| (_ BitVec 1))
(declare-const |tries'| (_ BitVec 2))
(define-fun |step 0| () Bool (let ((a!1 (or (and (not (= tries #b11)) |files.used[1]|)
               (and (not (= tries #b11)) (not (bvule tries #b10)))))
      (a!2 (= |files.item[1]'|
              (ite (or |files.used[1]| (not |files.used[0]|))
                   |files.item[1]|
                   #b0))))
  (and (not (= tries #b11))
       (not a!1)
       |files.used[0]'|
       (= |files.used[1]'| |files.used[0]|)
       (= |files.item[0]'| (ite |files.used[0]| |files.item[0]| #b0))
       a!2
       (= |tries'| (bvadd #b01 tries)))))
(define-fun |the invariant| () Bool (let ((a!1 (= tries
              (ite |files.used[1]|
                   #b10
                   (concat #b0 (ite |files.used[0]| #b1 #b0))))))
  (and (or |files.used[0]| (= |files.item[0]| #b0))
       (or |files.used[0]| (not |files.used[1]|))
       (or |files.used[1]| (= |files.item[1]| #b0))
       (bvule tries #b10)
       a!1)))
(define-fun |the invariant after the step| () Bool (let ((a!1 (= |tries'|
              (ite |files.used[1]'|
                   #b10
                   (concat #b0 (ite |files.used[0]'| #b1 #b0))))))
  (and (or |files.used[0]'| (= |files.item[0]'| #b0))
       (or |files.used[0]'| (not |files.used[1]'|))
       (or |files.used[1]'| (= |files.item[1]'| #b0))
       (bvule |tries'| #b10)
       a!1)))
(define-fun |initial state| () Bool (and (or |files.used[0]| (= |files.item[0]| #b0))
     (or |files.used[0]| (not |files.used[1]|))
     (or |files.used[1]| (= |files.item[1]| #b0))
     (not |files.used[0]|)
     (not |files.used[1]|)
     (= |files.item[0]| #b0)
     (= |files.item[1]| #b0)
     (= tries #b00)))
(define-fun |bad state| () Bool (let ((a!1 (or (not (= tries #b11))
               (and (not (= tries #b11)) |files.used[1]|)
               (and (not (= tries #b11)) (not (bvule tries #b10))))))
  (and (not a!1) (not (bvule tries #b10)))))
(define-fun |model error| () Bool (let ((a!1 (not (and (not (= tries #b11)) |files.used[1]|)))
      (a!2 (or (and (not (= tries #b11)) |files.used[1]|)
               (and (not (= tries #b11)) (not (bvule tries #b10))))))
  (and a!1 a!2)))
(define-fun |is fulfilled| () Bool false)
(define-fun |the rank falls| () Bool (let ((a!1 (and (not (and |files.used[0]'| (= |files.item[0]'| #b1)))
                (not (and |files.used[1]'| (= |files.item[1]'| #b1)))))
      (a!2 (and (not (and |files.used[0]| (= |files.item[0]| #b1)))
                (not (and |files.used[1]| (= |files.item[1]| #b1)))))
      (a!3 (not (and |files.used[0]'|
                     (= |files.item[0]'| #b1)
                     |files.used[1]'|
                     (= |files.item[1]'| #b1))))
      (a!4 (or (not (= ((_ extract 1 1) tries) #b1))
               (= ((_ extract 1 1) |tries'|) #b1)))
      (a!5 (and (not (= ((_ extract 0 0) |tries'|) #b1))
                (not (= ((_ extract 1 1) |tries'|) #b1))))
      (a!6 (and (not (= ((_ extract 0 0) tries) #b1))
                (not (= ((_ extract 1 1) tries) #b1))))
      (a!7 (and (= ((_ extract 0 0) tries) #b1)
                (not (= ((_ extract 1 1) tries) #b1))))
      (a!8 (and (= ((_ extract 0 0) |tries'|) #b1)
                (not (= ((_ extract 1 1) |tries'|) #b1))))
      (a!10 (and (not (= ((_ extract 0 0) |tries'|) #b1))
                 (= ((_ extract 1 1) |tries'|) #b1)))
      (a!11 (and (not (= ((_ extract 0 0) tries) #b1))
                 (= ((_ extract 1 1) tries) #b1)))
      (a!13 (not (and (= ((_ extract 0 0) tries) #b1)
                      (= ((_ extract 1 1) tries) #b1))))
      (a!15 (not (and (= ((_ extract 0 0) |tries'|) #b1)
                      (= ((_ extract 1 1) |tries'|) #b1))))
      (a!19 (and (not (= ((_ extract 1 1) tries) #b1))
                 (= ((_ extract 1 1) |tries'|) #b1))))
(let ((a!9 (or (not (and (not a!6) (not a!7))) (and (not a!5) (not a!8))))
      (a!12 (or (and (not a!5) (not a!8) (not a!10))
                (not (and (not a!6) (not a!7) (not a!11)))))
      (a!14 (or a!13
                (and (= ((_ extract 0 0) |tries'|) #b1)
                     (= ((_ extract 1 1) |tries'|) #b1))))
      (a!16 (or (and (not a!5) (not a!8) (not a!10) a!15)
                (not (and (not a!6) (not a!7) (not a!11) a!13))))
      (a!17 (or (not (and (not a!5) (not a!8) (not a!10) a!15))
                (and (not a!6) (not a!7) (not a!11) a!13)))
      (a!18 (and (not a!2)
                 (not (and |files.used[0]'| (= |files.item[0]'| #b1)))
                 (not (and |files.used[1]'| (= |files.item[1]'| #b1)))))
      (a!20 (and (not (= ((_ extract 0 0) tries) #b1))
                 (not (= ((_ extract 1 1) tries) #b1))
                 (not a!5)))
      (a!21 (and (not (and (not a!6) (not a!7))) (not a!5) (not a!8)))
      (a!22 (and (not (and (not a!6) (not a!7) (not a!11)))
                 (not a!5)
                 (not a!8)
                 (not a!10)))
      (a!23 (and (not (and (not a!6) (not a!7) (not a!11) a!13))
                 (not a!5)
                 (not a!8)
                 (not a!10)
                 a!15))
      (a!24 (and (not a!6)
                 (not a!7)
                 (not a!11)
                 a!13
                 (not (and (not a!5) (not a!8) (not a!10) a!15)))))
(let ((a!25 (or a!18
                (and |files.used[0]|
                     (= |files.item[0]| #b1)
                     |files.used[1]|
                     (= |files.item[1]| #b1)
                     a!3)
                a!19
                a!20
                a!21
                a!22
                (and a!13
                     (= ((_ extract 0 0) |tries'|) #b1)
                     (= ((_ extract 1 1) |tries'|) #b1))
                a!23
                a!24)))
  (and (or a!1 (not a!2))
       (or a!3
           (and |files.used[0]|
                (= |files.item[0]| #b1)
                |files.used[1]|
                (= |files.item[1]| #b1)))
       a!4
       (or (not a!5) a!6)
       a!9
       a!12
       a!14
       a!16
       a!17
       a!25)))))
(push 1)
(echo "initiation")
(assert (and |initial state| (not |the invariant|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of join(i=0)")
(assert (and |the invariant| |step 0| (not |the invariant after the step|)))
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
(echo "join(i=0) lowers the rank")
(assert (and |the invariant| (not |is fulfilled|) |step 0| (not |the rank falls|)))
(check-sat)
(pop 1)
