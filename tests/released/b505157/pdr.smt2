; Conclave certificate, form 1: an inductive invariant
; model: ./greeting.py
; parameters: n=2 crashes=1
; property: uniqueness
; version: 0.9.0
; Numbers are held as their distance from the least value of their type.
(set-logic QF_BV)

; a state
(declare-const |alive[0]| Bool)
(declare-const |alive[1]| Bool)
(declare-const crashes_left (_ BitVec 1))
(declare-const |heard[0]| (_ BitVec 2))
(declare-const |heard[1]| (_ BitVec 2))
(declare-const |leader[0]| (_ BitVec 2))
(declare-const |leader[1]| (_ BitVec 2))
(declare-const |net[0][1].used[0]| Bool)
(declare-const |net[1][0].used[0]| Bool)

; the state after a step
(declare-const |alive[0]'| Bool)
(declare-const |alive[1]'| Bool)
(declare-const |crashes_left'| (_ BitVec 1))
(declare-const |heard[0]'| (_ BitVec 2))
(declare-const |heard[1]'| (_ BitVec 2))
(declare-const |leader[0]'| (_ BitVec 2))
(declare-const |leader[1]'| (_ BitVec 2))
(declare-const |net[0][1].used[0]'| Bool)
(declare-const |net[1][0].used[0]'| Bool)

; what the model says
(define-fun initial ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool)) Bool
  (and true
    (and (bvule |leader[0]| #b10)
         (bvule |leader[1]| #b10)
         |alive[0]|
         |alive[1]|
         (= crashes_left #b1)
         (= |heard[0]| #b00)
         (= |heard[1]| #b00)
         (= |leader[0]| #b00)
         (= |leader[1]| #b00)
         (not |net[0][1].used[0]|)
         (not |net[1][0].used[0]|))
  ))
(define-fun |crash(i=0)| ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool) (|alive[0]'| Bool) (|alive[1]'| Bool) (|crashes_left'| (_ BitVec 1)) (|heard[0]'| (_ BitVec 2)) (|heard[1]'| (_ BitVec 2)) (|leader[0]'| (_ BitVec 2)) (|leader[1]'| (_ BitVec 2)) (|net[0][1].used[0]'| Bool) (|net[1][0].used[0]'| Bool)) Bool
  (and true
    (let ((a!1 (not (and |alive[0]|
                         (not (= crashes_left #b0))
                         (not (= crashes_left #b1))))))
      (and |alive[0]|
           (not (= crashes_left #b0))
           a!1
           (= |alive[0]'| false)
           (= |alive[1]'| |alive[1]|)
           (= #b0 |crashes_left'|)
           (= |heard[0]'| |heard[0]|)
           (= |heard[1]'| |heard[1]|)
           (= |leader[0]'| |leader[0]|)
           (= |leader[1]'| |leader[1]|)
           (= |net[0][1].used[0]'| |net[0][1].used[0]|)
           (= |net[1][0].used[0]'| false)))
  ))
(define-fun |crash(i=1)| ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool) (|alive[0]'| Bool) (|alive[1]'| Bool) (|crashes_left'| (_ BitVec 1)) (|heard[0]'| (_ BitVec 2)) (|heard[1]'| (_ BitVec 2)) (|leader[0]'| (_ BitVec 2)) (|leader[1]'| (_ BitVec 2)) (|net[0][1].used[0]'| Bool) (|net[1][0].used[0]'| Bool)) Bool
  (and true
    (let ((a!1 (not (and |alive[1]|
                         (not (= crashes_left #b0))
                         (not (= crashes_left #b1))))))
      (and |alive[1]|
           (not (= crashes_left #b0))
           a!1
           (= |alive[0]'| |alive[0]|)
           (= |alive[1]'| false)
           (= #b0 |crashes_left'|)
           (= |heard[0]'| |heard[0]|)
           (= |heard[1]'| |heard[1]|)
           (= |leader[0]'| |leader[0]|)
           (= |leader[1]'| |leader[1]|)
           (= |net[0][1].used[0]'| false)
           (= |net[1][0].used[0]'| |net[1][0].used[0]|)))
  ))
(define-fun |call(i=0)| ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool) (|alive[0]'| Bool) (|alive[1]'| Bool) (|crashes_left'| (_ BitVec 1)) (|heard[0]'| (_ BitVec 2)) (|heard[1]'| (_ BitVec 2)) (|leader[0]'| (_ BitVec 2)) (|leader[1]'| (_ BitVec 2)) (|net[0][1].used[0]'| Bool) (|net[1][0].used[0]'| Bool)) Bool
  (and true
    (let ((a!1 (not (and |alive[1]|
                         |alive[0]|
                         (= ((_ extract 0 0) |heard[0]|) #b0)
                         |net[0][1].used[0]|))))
      (and |alive[0]|
           (= ((_ extract 0 0) |heard[0]|) #b0)
           a!1
           (= |alive[0]'| |alive[0]|)
           (= |alive[1]'| |alive[1]|)
           (= |crashes_left'| crashes_left)
           (= |heard[0]'| (concat ((_ extract 1 1) |heard[0]|) #b1))
           (= |heard[1]'| |heard[1]|)
           (= |leader[0]'| |leader[0]|)
           (= |leader[1]'| |leader[1]|)
           (= |net[0][1].used[0]'| (or |alive[1]| |net[0][1].used[0]|))
           (= |net[1][0].used[0]'| |net[1][0].used[0]|)))
  ))
(define-fun |call(i=1)| ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool) (|alive[0]'| Bool) (|alive[1]'| Bool) (|crashes_left'| (_ BitVec 1)) (|heard[0]'| (_ BitVec 2)) (|heard[1]'| (_ BitVec 2)) (|leader[0]'| (_ BitVec 2)) (|leader[1]'| (_ BitVec 2)) (|net[0][1].used[0]'| Bool) (|net[1][0].used[0]'| Bool)) Bool
  (and true
    (let ((a!1 (not (and |alive[0]|
                         |alive[1]|
                         (= ((_ extract 1 1) |heard[1]|) #b0)
                         |net[1][0].used[0]|))))
      (and |alive[1]|
           (= ((_ extract 1 1) |heard[1]|) #b0)
           a!1
           (= |alive[0]'| |alive[0]|)
           (= |alive[1]'| |alive[1]|)
           (= |crashes_left'| crashes_left)
           (= |heard[0]'| |heard[0]|)
           (= |heard[1]'| (concat #b1 ((_ extract 0 0) |heard[1]|)))
           (= |leader[0]'| |leader[0]|)
           (= |leader[1]'| |leader[1]|)
           (= |net[0][1].used[0]'| |net[0][1].used[0]|)
           (= |net[1][0].used[0]'| (or |alive[0]| |net[1][0].used[0]|))))
  ))
(define-fun |on_call(i=0, sender=1)| ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool) (|alive[0]'| Bool) (|alive[1]'| Bool) (|crashes_left'| (_ BitVec 1)) (|heard[0]'| (_ BitVec 2)) (|heard[1]'| (_ BitVec 2)) (|leader[0]'| (_ BitVec 2)) (|leader[1]'| (_ BitVec 2)) (|net[0][1].used[0]'| Bool) (|net[1][0].used[0]'| Bool)) Bool
  (and true
    (and |net[1][0].used[0]|
         |alive[0]|
         (= |alive[0]'| |alive[0]|)
         (= |alive[1]'| |alive[1]|)
         (= |crashes_left'| crashes_left)
         (= |heard[0]'| (concat #b1 ((_ extract 0 0) |heard[0]|)))
         (= |heard[1]'| |heard[1]|)
         (= |leader[0]'| |leader[0]|)
         (= |leader[1]'| |leader[1]|)
         (= |net[0][1].used[0]'| |net[0][1].used[0]|)
         (= |net[1][0].used[0]'| false))
  ))
(define-fun |on_call(i=1, sender=0)| ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool) (|alive[0]'| Bool) (|alive[1]'| Bool) (|crashes_left'| (_ BitVec 1)) (|heard[0]'| (_ BitVec 2)) (|heard[1]'| (_ BitVec 2)) (|leader[0]'| (_ BitVec 2)) (|leader[1]'| (_ BitVec 2)) (|net[0][1].used[0]'| Bool) (|net[1][0].used[0]'| Bool)) Bool
  (and true
    (and |net[0][1].used[0]|
         |alive[1]|
         (= |alive[0]'| |alive[0]|)
         (= |alive[1]'| |alive[1]|)
         (= |crashes_left'| crashes_left)
         (= |heard[0]'| |heard[0]|)
         (= |heard[1]'| (concat ((_ extract 1 1) |heard[1]|) #b1))
         (= |leader[0]'| |leader[0]|)
         (= |leader[1]'| |leader[1]|)
         (= |net[0][1].used[0]'| false)
         (= |net[1][0].used[0]'| |net[1][0].used[0]|))
  ))
(define-fun |follow(i=0)| ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool) (|alive[0]'| Bool) (|alive[1]'| Bool) (|crashes_left'| (_ BitVec 1)) (|heard[0]'| (_ BitVec 2)) (|heard[1]'| (_ BitVec 2)) (|leader[0]'| (_ BitVec 2)) (|leader[1]'| (_ BitVec 2)) (|net[0][1].used[0]'| Bool) (|net[1][0].used[0]'| Bool)) Bool
  (and true
    (let ((a!1 (or (not |alive[1]|) (not (= ((_ extract 1 1) |heard[0]|) #b0))))
          (a!2 (and (not (= |leader[0]| #b00))
                    (= (ite |alive[1]| #b1 #b0)
                       (bvadd #b1 ((_ extract 0 0) |leader[0]|)))))
          (a!4 (= |leader[0]'| (bvadd #b01 (concat #b0 (ite |alive[1]| #b1 #b0))))))
    (let ((a!3 (and |alive[0]|
                    a!1
                    (not (= ((_ extract 0 0) |heard[0]|) #b0))
                    (not (or |alive[0]| |alive[1]|)))))
      (and |alive[0]|
           a!1
           (not (= ((_ extract 0 0) |heard[0]|) #b0))
           (not a!2)
           (not a!3)
           (= |alive[0]'| |alive[0]|)
           (= |alive[1]'| |alive[1]|)
           (= |crashes_left'| crashes_left)
           (= |heard[0]'| |heard[0]|)
           (= |heard[1]'| |heard[1]|)
           a!4
           (= |leader[1]'| |leader[1]|)
           (= |net[0][1].used[0]'| |net[0][1].used[0]|)
           (= |net[1][0].used[0]'| |net[1][0].used[0]|))))
  ))
(define-fun |follow(i=1)| ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool) (|alive[0]'| Bool) (|alive[1]'| Bool) (|crashes_left'| (_ BitVec 1)) (|heard[0]'| (_ BitVec 2)) (|heard[1]'| (_ BitVec 2)) (|leader[0]'| (_ BitVec 2)) (|leader[1]'| (_ BitVec 2)) (|net[0][1].used[0]'| Bool) (|net[1][0].used[0]'| Bool)) Bool
  (and true
    (let ((a!1 (or (not (= ((_ extract 0 0) |heard[1]|) #b0)) (not |alive[0]|)))
          (a!2 (and (not (= |leader[1]| #b00))
                    (= (ite |alive[1]| #b1 #b0)
                       (bvadd #b1 ((_ extract 0 0) |leader[1]|)))))
          (a!4 (= |leader[1]'| (bvadd #b01 (concat #b0 (ite |alive[1]| #b1 #b0))))))
    (let ((a!3 (and |alive[1]|
                    a!1
                    (not (= ((_ extract 1 1) |heard[1]|) #b0))
                    (not (or |alive[0]| |alive[1]|)))))
      (and |alive[1]|
           a!1
           (not (= ((_ extract 1 1) |heard[1]|) #b0))
           (not a!2)
           (not a!3)
           (= |alive[0]'| |alive[0]|)
           (= |alive[1]'| |alive[1]|)
           (= |crashes_left'| crashes_left)
           (= |heard[0]'| |heard[0]|)
           (= |heard[1]'| |heard[1]|)
           (= |leader[0]'| |leader[0]|)
           a!4
           (= |net[0][1].used[0]'| |net[0][1].used[0]|)
           (= |net[1][0].used[0]'| |net[1][0].used[0]|))))
  ))

; the property where it is asked, and no step is a fault of the model
(define-fun good ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool)) Bool
  (and true
    (let ((a!1 (or (not |alive[1]|) (not (= ((_ extract 1 1) |heard[0]|) #b0))))
          (a!3 (or (not (= ((_ extract 0 0) |heard[1]|) #b0)) (not |alive[0]|))))
    (let ((a!2 (and |alive[0]|
                    a!1
                    (not (= ((_ extract 0 0) |heard[0]|) #b0))
                    (not (or |alive[0]| |alive[1]|))))
          (a!4 (and |alive[1]|
                    a!3
                    (not (= ((_ extract 1 1) |heard[1]|) #b0))
                    (not (or |alive[0]| |alive[1]|)))))
    (let ((a!5 (or (and |alive[0]|
                        (not (= crashes_left #b0))
                        (not (= crashes_left #b1)))
                   (and |alive[1]|
                        (not (= crashes_left #b0))
                        (not (= crashes_left #b1)))
                   (and |alive[1]|
                        |alive[0]|
                        (= ((_ extract 0 0) |heard[0]|) #b0)
                        |net[0][1].used[0]|)
                   (and |alive[0]|
                        |alive[1]|
                        (= ((_ extract 1 1) |heard[1]|) #b0)
                        |net[1][0].used[0]|)
                   (and |alive[0]|
                        |alive[1]|
                        (not (= |leader[0]| #b00))
                        (= |leader[0]| #b01)
                        (not (= |leader[1]| #b00))
                        (= |leader[1]| #b10))
                   a!2
                   a!4)))
      (not a!5))))
  ))

; type-correct states, the property, and what else holds in all reachable states
(define-fun invariant ((|alive[0]| Bool) (|alive[1]| Bool) (crashes_left (_ BitVec 1)) (|heard[0]| (_ BitVec 2)) (|heard[1]| (_ BitVec 2)) (|leader[0]| (_ BitVec 2)) (|leader[1]| (_ BitVec 2)) (|net[0][1].used[0]| Bool) (|net[1][0].used[0]| Bool)) Bool
  (and true
    (bvule |leader[0]| #b10)
    (bvule |leader[1]| #b10)
    (good |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|)
    (or (not |net[1][0].used[0]|) (= ((_ extract 1 1) |heard[1]|) #b1))
    (or (not |alive[1]|) (not (= ((_ extract 0 0) |leader[0]|) #b1)))
    (or (not |net[0][1].used[0]|) (= ((_ extract 0 0) |heard[0]|) #b1))
  ))

; what is to be shown: unsat throughout
(push 1)
(echo "initiation")
(assert (initial |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|))
(assert (not (invariant |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of crash(i=0)")
(assert (invariant |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|))
(assert (|crash(i=0)| |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]| |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|))
(assert (not (invariant |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of crash(i=1)")
(assert (invariant |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|))
(assert (|crash(i=1)| |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]| |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|))
(assert (not (invariant |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of call(i=0)")
(assert (invariant |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|))
(assert (|call(i=0)| |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]| |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|))
(assert (not (invariant |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of call(i=1)")
(assert (invariant |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|))
(assert (|call(i=1)| |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]| |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|))
(assert (not (invariant |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of on_call(i=0, sender=1)")
(assert (invariant |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|))
(assert (|on_call(i=0, sender=1)| |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]| |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|))
(assert (not (invariant |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of on_call(i=1, sender=0)")
(assert (invariant |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|))
(assert (|on_call(i=1, sender=0)| |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]| |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|))
(assert (not (invariant |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of follow(i=0)")
(assert (invariant |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|))
(assert (|follow(i=0)| |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]| |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|))
(assert (not (invariant |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of follow(i=1)")
(assert (invariant |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|))
(assert (|follow(i=1)| |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]| |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|))
(assert (not (invariant |alive[0]'| |alive[1]'| |crashes_left'| |heard[0]'| |heard[1]'| |leader[0]'| |leader[1]'| |net[0][1].used[0]'| |net[1][0].used[0]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "safety")
(assert (invariant |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|))
(assert (not (good |alive[0]| |alive[1]| crashes_left |heard[0]| |heard[1]| |leader[0]| |leader[1]| |net[0][1].used[0]| |net[1][0].used[0]|)))
(check-sat)
(pop 1)
