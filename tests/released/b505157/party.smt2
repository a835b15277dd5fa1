; Conclave certificate, form 1: an inductive invariant
; model: lease
; parameters: n=2
; property: uniqueness
; version: 0.9.0
; Numbers are held as their distance from the least value of their type.
(set-logic QF_BV)

; a state
(declare-const |net[0][database].used[0]| Bool)
(declare-const |net[0][database].item[0]| (_ BitVec 5))
(declare-const |net[1][database].used[0]| Bool)
(declare-const |net[1][database].item[0]| (_ BitVec 5))
(declare-const |net[database][0].used[0]| Bool)
(declare-const |net[database][0].item[0]| (_ BitVec 5))
(declare-const |net[database][1].used[0]| Bool)
(declare-const |net[database][1].item[0]| (_ BitVec 5))
(declare-const holder (_ BitVec 2))
(declare-const taken (_ BitVec 2))
(declare-const token (_ BitVec 2))
(declare-const last_writer (_ BitVec 2))
(declare-const |asked[0]| (_ BitVec 2))
(declare-const |asked[1]| (_ BitVec 2))
(declare-const |lease[0]| (_ BitVec 2))
(declare-const |lease[1]| (_ BitVec 2))
(declare-const |writes[0]| (_ BitVec 3))
(declare-const |writes[1]| (_ BitVec 3))

; the state after a step
(declare-const |net[0][database].used[0]'| Bool)
(declare-const |net[0][database].item[0]'| (_ BitVec 5))
(declare-const |net[1][database].used[0]'| Bool)
(declare-const |net[1][database].item[0]'| (_ BitVec 5))
(declare-const |net[database][0].used[0]'| Bool)
(declare-const |net[database][0].item[0]'| (_ BitVec 5))
(declare-const |net[database][1].used[0]'| Bool)
(declare-const |net[database][1].item[0]'| (_ BitVec 5))
(declare-const |holder'| (_ BitVec 2))
(declare-const |taken'| (_ BitVec 2))
(declare-const |token'| (_ BitVec 2))
(declare-const |last_writer'| (_ BitVec 2))
(declare-const |asked[0]'| (_ BitVec 2))
(declare-const |asked[1]'| (_ BitVec 2))
(declare-const |lease[0]'| (_ BitVec 2))
(declare-const |lease[1]'| (_ BitVec 2))
(declare-const |writes[0]'| (_ BitVec 3))
(declare-const |writes[1]'| (_ BitVec 3))

; what the model says
(define-fun initial ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (or (not |net[0][database].used[0]|)
                   (and (bvule ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                        (bvule ((_ extract 4 2) |net[0][database].item[0]|) #b100))))
          (a!2 (or (not |net[1][database].used[0]|)
                   (and (bvule ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                        (bvule ((_ extract 4 2) |net[1][database].item[0]|) #b100))))
          (a!3 (or (not |net[database][0].used[0]|)
                   (and (bvule ((_ extract 1 0) |net[database][0].item[0]|) #b10)
                        (bvule ((_ extract 4 2) |net[database][0].item[0]|) #b100))))
          (a!4 (or (not |net[database][1].used[0]|)
                   (and (bvule ((_ extract 1 0) |net[database][1].item[0]|) #b10)
                        (bvule ((_ extract 4 2) |net[database][1].item[0]|) #b100)))))
      (and (or |net[0][database].used[0]| (= |net[0][database].item[0]| #b00000))
           a!1
           (or |net[1][database].used[0]| (= |net[1][database].item[0]| #b00000))
           a!2
           (or |net[database][0].used[0]| (= |net[database][0].item[0]| #b00000))
           a!3
           (or |net[database][1].used[0]| (= |net[database][1].item[0]| #b00000))
           a!4
           (bvule holder #b10)
           (bvule taken #b10)
           (bvule |asked[0]| #b10)
           (bvule |asked[1]| #b10)
           (bvule |lease[0]| #b10)
           (bvule |lease[1]| #b10)
           (bvule |writes[0]| #b100)
           (bvule |writes[1]| #b100)
           (not |net[0][database].used[0]|)
           (= |net[0][database].item[0]| #b00000)
           (not |net[1][database].used[0]|)
           (= |net[1][database].item[0]| #b00000)
           (not |net[database][0].used[0]|)
           (= |net[database][0].item[0]| #b00000)
           (not |net[database][1].used[0]|)
           (= |net[database][1].item[0]| #b00000)
           (= holder #b00)
           (= taken #b00)
           (= token #b00)
           (= last_writer #b00)
           (= |asked[0]| #b00)
           (= |asked[1]| #b00)
           (= |lease[0]| #b00)
           (= |lease[1]| #b00)
           (= |writes[0]| #b000)
           (= |writes[1]| #b000)))
  ))
(define-fun |ask(i=0)| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (or (not |net[0][database].used[0]|)
                   (= (ite |net[0][database].used[0]|
                           ((_ extract 3 2) |net[0][database].item[0]|)
                           #b00)
                      #b00)
                   (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)))
          (a!3 (and |net[1][database].used[0]|
                    (not (= ((_ extract 4 2) |net[1][database].item[0]|) #b000))))
          (a!6 (and |net[database][0].used[0]|
                    (not (= ((_ extract 4 2) |net[database][0].item[0]|) #b000))))
          (a!9 (and |net[database][1].used[0]|
                    (not (= ((_ extract 4 2) |net[database][1].item[0]|) #b000)))))
    (let ((a!2 (ite a!1
                    #b11
                    (bvadd #b11
                           (ite |net[0][database].used[0]|
                                ((_ extract 3 2) |net[0][database].item[0]|)
                                #b00)))))
    (let ((a!4 (bvule a!2
                      (ite a!3
                           (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))
                           #b11))))
    (let ((a!5 (ite a!4
                    a!2
                    (ite a!3
                         (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))
                         #b11))))
    (let ((a!7 (bvule a!5
                      (ite a!6
                           (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                           #b11))))
    (let ((a!8 (ite a!7
                    a!5
                    (ite a!6
                         (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                         #b11))))
    (let ((a!10 (bvule a!8
                       (ite a!9
                            (bvadd #b11
                                   ((_ extract 3 2) |net[database][1].item[0]|))
                            #b11))))
    (let ((a!11 (ite a!10
                     a!8
                     (ite a!9
                          (bvadd #b11 ((_ extract 3 2) |net[database][1].item[0]|))
                          #b11))))
    (let ((a!12 (ite (bvule (ite (bvule a!11 token) a!11 token) last_writer)
                     (ite (bvule a!11 token) a!11 token)
                     last_writer)))
    (let ((a!13 (bvule a!12
                       (ite (= |writes[0]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!14 (ite a!13
                     a!12
                     (ite (= |writes[0]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!15 (bvule a!14
                       (ite (= |writes[1]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!16 (ite a!15
                     a!14
                     (ite (= |writes[1]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!17 (concat #b0
                        (bvadd #b11
                               (bvmul #b11 a!16)
                               (ite |net[0][database].used[0]|
                                    ((_ extract 3 2) |net[0][database].item[0]|)
                                    #b00))))
          (a!20 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[1][database].item[0]|)
                                      (bvmul #b11 a!16)))))
          (a!22 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][0].item[0]|)
                                      (bvmul #b11 a!16)))))
          (a!24 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][1].item[0]|)
                                      (bvmul #b11 a!16)))))
          (a!26 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[0]|)
                                      (bvmul #b11 a!16)))))
          (a!27 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[1]|)
                                      (bvmul #b11 a!16))))))
    (let ((a!18 (ite (= (ite |net[0][database].used[0]|
                             ((_ extract 4 2) |net[0][database].item[0]|)
                             #b000)
                        #b000)
                     #b000
                     (bvadd #b001 a!17)))
          (a!21 (concat (ite (= ((_ extract 4 2) |net[1][database].item[0]|) #b000)
                             #b000
                             a!20)
                        ((_ extract 1 0) |net[1][database].item[0]|)))
          (a!23 (concat (ite (= ((_ extract 4 2) |net[database][0].item[0]|) #b000)
                             #b000
                             a!22)
                        ((_ extract 1 0) |net[database][0].item[0]|)))
          (a!25 (concat (ite (= ((_ extract 4 2) |net[database][1].item[0]|) #b000)
                             #b000
                             a!24)
                        ((_ extract 1 0) |net[database][1].item[0]|))))
    (let ((a!19 (= |net[0][database].item[0]'|
                   (concat a!18
                           (ite |net[0][database].used[0]|
                                ((_ extract 1 0) |net[0][database].item[0]|)
                                #b00)))))
      (and (not (bvule #b10 |asked[0]|))
           (not |net[0][database].used[0]|)
           (not |net[database][0].used[0]|)
           (= |net[0][database].used[0]'| true)
           a!19
           (= |net[1][database].used[0]'| |net[1][database].used[0]|)
           (= |net[1][database].item[0]'|
              (ite |net[1][database].used[0]| a!21 #b00000))
           (= |net[database][0].used[0]'| |net[database][0].used[0]|)
           (= |net[database][0].item[0]'|
              (ite |net[database][0].used[0]| a!23 #b00000))
           (= |net[database][1].used[0]'| |net[database][1].used[0]|)
           (= |net[database][1].item[0]'|
              (ite |net[database][1].used[0]| a!25 #b00000))
           (= |holder'| holder)
           (= |taken'| taken)
           (= |token'| (bvadd token (bvmul #b11 a!16)))
           (= |last_writer'| (bvadd last_writer (bvmul #b11 a!16)))
           (= #b10 |asked[0]'|)
           (= |asked[1]'| |asked[1]|)
           (= |lease[0]'| |lease[0]|)
           (= |lease[1]'| |lease[1]|)
           (= |writes[0]'| (ite (= |writes[0]| #b000) #b000 a!26))
           (= |writes[1]'| (ite (= |writes[1]| #b000) #b000 a!27)))))))))))))))))))
  ))
(define-fun |ask(i=1)| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (and |net[0][database].used[0]|
                    (not (= ((_ extract 4 2) |net[0][database].item[0]|) #b000))))
          (a!4 (ite (= (ite |net[1][database].used[0]|
                            ((_ extract 4 2) |net[1][database].item[0]|)
                            #b000)
                       #b000)
                    #b11
                    (bvadd #b11
                           (ite |net[1][database].used[0]|
                                ((_ extract 3 2) |net[1][database].item[0]|)
                                #b00))))
          (a!5 (and |net[database][0].used[0]|
                    (not (= ((_ extract 4 2) |net[database][0].item[0]|) #b000))))
          (a!8 (and |net[database][1].used[0]|
                    (not (= ((_ extract 4 2) |net[database][1].item[0]|) #b000)))))
    (let ((a!2 (= (ite a!1
                       (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|))
                       #b11)
                  #b11)))
    (let ((a!3 (ite (or a!2 (not a!1))
                    #b11
                    (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|)))))
    (let ((a!6 (bvule (ite (bvule a!3 a!4) a!3 a!4)
                      (ite a!5
                           (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                           #b11))))
    (let ((a!7 (ite a!6
                    (ite (bvule a!3 a!4) a!3 a!4)
                    (ite a!5
                         (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                         #b11))))
    (let ((a!9 (bvule a!7
                      (ite a!8
                           (bvadd #b11 ((_ extract 3 2) |net[database][1].item[0]|))
                           #b11))))
    (let ((a!10 (ite a!9
                     a!7
                     (ite a!8
                          (bvadd #b11 ((_ extract 3 2) |net[database][1].item[0]|))
                          #b11))))
    (let ((a!11 (ite (bvule (ite (bvule a!10 token) a!10 token) last_writer)
                     (ite (bvule a!10 token) a!10 token)
                     last_writer)))
    (let ((a!12 (bvule a!11
                       (ite (= |writes[0]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!13 (ite a!12
                     a!11
                     (ite (= |writes[0]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!14 (bvule a!13
                       (ite (= |writes[1]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!15 (ite a!14
                     a!13
                     (ite (= |writes[1]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!16 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[0][database].item[0]|)
                                      (bvmul #b11 a!15)))))
          (a!18 (concat #b0
                        (bvadd #b11
                               (bvmul #b11 a!15)
                               (ite |net[1][database].used[0]|
                                    ((_ extract 3 2) |net[1][database].item[0]|)
                                    #b00))))
          (a!21 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][0].item[0]|)
                                      (bvmul #b11 a!15)))))
          (a!23 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][1].item[0]|)
                                      (bvmul #b11 a!15)))))
          (a!25 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[0]|)
                                      (bvmul #b11 a!15)))))
          (a!26 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[1]|)
                                      (bvmul #b11 a!15))))))
    (let ((a!17 (concat (ite (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)
                             #b000
                             a!16)
                        ((_ extract 1 0) |net[0][database].item[0]|)))
          (a!19 (ite (= (ite |net[1][database].used[0]|
                             ((_ extract 4 2) |net[1][database].item[0]|)
                             #b000)
                        #b000)
                     #b000
                     (bvadd #b001 a!18)))
          (a!22 (concat (ite (= ((_ extract 4 2) |net[database][0].item[0]|) #b000)
                             #b000
                             a!21)
                        ((_ extract 1 0) |net[database][0].item[0]|)))
          (a!24 (concat (ite (= ((_ extract 4 2) |net[database][1].item[0]|) #b000)
                             #b000
                             a!23)
                        ((_ extract 1 0) |net[database][1].item[0]|))))
    (let ((a!20 (= |net[1][database].item[0]'|
                   (concat a!19
                           (ite |net[1][database].used[0]|
                                ((_ extract 1 0) |net[1][database].item[0]|)
                                #b00)))))
      (and (not (bvule #b10 |asked[1]|))
           (not |net[1][database].used[0]|)
           (not |net[database][1].used[0]|)
           (= |net[0][database].used[0]'| |net[0][database].used[0]|)
           (= |net[0][database].item[0]'|
              (ite |net[0][database].used[0]| a!17 #b00000))
           (= |net[1][database].used[0]'| true)
           a!20
           (= |net[database][0].used[0]'| |net[database][0].used[0]|)
           (= |net[database][0].item[0]'|
              (ite |net[database][0].used[0]| a!22 #b00000))
           (= |net[database][1].used[0]'| |net[database][1].used[0]|)
           (= |net[database][1].item[0]'|
              (ite |net[database][1].used[0]| a!24 #b00000))
           (= |holder'| holder)
           (= |taken'| taken)
           (= |token'| (bvadd token (bvmul #b11 a!15)))
           (= |last_writer'| (bvadd last_writer (bvmul #b11 a!15)))
           (= |asked[0]'| |asked[0]|)
           (= #b10 |asked[1]'|)
           (= |lease[0]'| |lease[0]|)
           (= |lease[1]'| |lease[1]|)
           (= |writes[0]'| (ite (= |writes[0]| #b000) #b000 a!25))
           (= |writes[1]'| (ite (= |writes[1]| #b000) #b000 a!26))))))))))))))))))
  ))
(define-fun |on_statement(database=database, sender=0)| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                    (= taken #b00)))
          (a!2 (and (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                    (bvule last_writer
                           (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|)))
                    |net[0][database].used[0]|
                    (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)))
          (a!3 (or (= taken #b00) (and (not (= holder #b00)) (= holder #b01))))
          (a!6 (= ((_ extract 2 2) (bvadd #b001 (concat #b0 token))) #b0))
          (a!7 (and |net[1][database].used[0]|
                    (not (= ((_ extract 4 2) |net[1][database].item[0]|) #b000))))
          (a!10 (or |net[database][0].used[0]|
                    (= taken #b00)
                    (and (not (= holder #b00)) (= holder #b01))))
          (a!14 (bvadd #b001
                       (concat #b0 (ite (= taken #b00) (bvadd #b01 token) token))))
          (a!18 (and |net[database][1].used[0]|
                     (not (= ((_ extract 4 2) |net[database][1].item[0]|) #b000))))
          (a!25 (and (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                     (bvule last_writer
                            (bvadd #b11
                                   ((_ extract 3 2) |net[0][database].item[0]|))))))
    (let ((a!4 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                    a!3
                    |net[0][database].used[0]|
                    (or (not a!1) (bvule token #b10))
                    |net[database][0].used[0]|))
          (a!8 (= (ite a!7
                       (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))
                       #b11)
                  #b11))
          (a!11 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                     a!10))
          (a!13 (or (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                    (not (and a!3 (not |net[database][0].used[0]|)))))
          (a!21 (or (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                    (not (and a!3 (= taken #b00)))))
          (a!22 (or (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                    (not (and a!3 (= taken #b00)))
                    a!6))
          (a!42 (ite (or (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                         (not a!3))
                     holder
                     #b01))
          (a!43 (ite (or (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                         (not a!3))
                     taken
                     #b10)))
    (let ((a!5 (or (and (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                        |net[0][database].used[0]|
                        (= ((_ extract 4 2) |net[0][database].item[0]|) #b000))
                   a!2
                   a!4))
          (a!9 (ite (or a!8 (not a!7))
                    #b11
                    (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))))
          (a!12 (or (and (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                         |net[database][0].used[0]|)
                    a!11))
          (a!15 (not (= (ite a!13 ((_ extract 4 2) |net[database][0].item[0]|) a!14)
                        #b000)))
          (a!16 (ite a!13
                     ((_ extract 3 2) |net[database][0].item[0]|)
                     (bvadd #b01 (ite (= taken #b00) (bvadd #b01 token) token)))))
    (let ((a!17 (ite (bvule a!9 (ite (and a!12 a!15) (bvadd #b11 a!16) #b11))
                     a!9
                     (ite (and a!12 a!15) (bvadd #b11 a!16) #b11))))
    (let ((a!19 (bvule a!17
                       (ite a!18
                            (bvadd #b11
                                   ((_ extract 3 2) |net[database][1].item[0]|))
                            #b11))))
    (let ((a!20 (ite a!19
                     a!17
                     (ite a!18
                          (bvadd #b11 ((_ extract 3 2) |net[database][1].item[0]|))
                          #b11))))
    (let ((a!23 (or (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                    (not (and a!3 (= taken #b00)))
                    a!6
                    (bvule a!20 (ite a!21 token (bvadd #b01 token)))
                    (not a!22)))
          (a!24 (or (not a!22) (bvule a!20 (ite a!21 token (bvadd #b01 token)))))
          (a!27 (or (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                    (not (and a!3 (= taken #b00)))
                    (bvule a!20 (ite a!21 token (bvadd #b01 token)))
                    (not a!22))))
    (let ((a!26 (bvule (ite a!24 a!20 (ite a!21 token (bvadd #b01 token)))
                       (ite a!25
                            (bvadd #b11
                                   ((_ extract 3 2) |net[0][database].item[0]|))
                            last_writer))))
    (let ((a!28 (or (not (and a!23 a!26 (not a!27))) a!6))
          (a!29 (ite (and a!23 a!26)
                     (ite a!24 a!20 (ite a!21 token (bvadd #b01 token)))
                     (ite a!25
                          (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|))
                          last_writer))))
    (let ((a!30 (bvule a!29
                       (ite (= |writes[0]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!31 (or (not (and a!28 a!30 a!23 a!26 (not a!27))) a!6))
          (a!32 (ite (and a!28 a!30)
                     a!29
                     (ite (= |writes[0]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!33 (bvule a!32
                       (ite (= |writes[1]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!34 (ite (and a!31 a!33)
                     a!32
                     (ite (= |writes[1]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!35 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[1][database].item[0]|)
                                      (bvmul #b11 a!34)))))
          (a!37 (bvadd #b001 (concat #b0 (bvadd #b11 (bvmul #b11 a!34) a!16))))
          (a!40 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][1].item[0]|)
                                      (bvmul #b11 a!34)))))
          (a!44 (= |token'|
                   (bvadd (bvmul #b11 a!34) (ite a!21 token (bvadd #b01 token)))))
          (a!45 (bvadd (bvmul #b11 a!34)
                       (ite a!25
                            (bvadd #b11
                                   ((_ extract 3 2) |net[0][database].item[0]|))
                            last_writer)))
          (a!46 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[0]|)
                                      (bvmul #b11 a!34)))))
          (a!47 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[1]|)
                                      (bvmul #b11 a!34))))))
    (let ((a!36 (concat (ite (= ((_ extract 4 2) |net[1][database].item[0]|) #b000)
                             #b000
                             a!35)
                        ((_ extract 1 0) |net[1][database].item[0]|)))
          (a!38 (ite (= (ite a!13 ((_ extract 4 2) |net[database][0].item[0]|) a!14)
                        #b000)
                     #b000
                     a!37))
          (a!41 (concat (ite (= ((_ extract 4 2) |net[database][1].item[0]|) #b000)
                             #b000
                             a!40)
                        ((_ extract 1 0) |net[database][1].item[0]|))))
    (let ((a!39 (ite a!12
                     (concat a!38
                             (ite a!13
                                  ((_ extract 1 0) |net[database][0].item[0]|)
                                  #b01))
                     #b00000)))
      (and |net[0][database].used[0]|
           (or (not a!1) (bvule token #b10))
           (not a!5)
           (= |net[0][database].used[0]'| false)
           (= #b00000 |net[0][database].item[0]'|)
           (= |net[1][database].used[0]'| |net[1][database].used[0]|)
           (= |net[1][database].item[0]'|
              (ite |net[1][database].used[0]| a!36 #b00000))
           (= |net[database][0].used[0]'| a!12)
           (= |net[database][0].item[0]'| a!39)
           (= |net[database][1].used[0]'| |net[database][1].used[0]|)
           (= |net[database][1].item[0]'|
              (ite |net[database][1].used[0]| a!41 #b00000))
           (= |holder'| a!42)
           (= |taken'| a!43)
           a!44
           (= |last_writer'| a!45)
           (= |asked[0]'| |asked[0]|)
           (= |asked[1]'| |asked[1]|)
           (= |lease[0]'| |lease[0]|)
           (= |lease[1]'| |lease[1]|)
           (= |writes[0]'| (ite (= |writes[0]| #b000) #b000 a!46))
           (= |writes[1]'| (ite (= |writes[1]| #b000) #b000 a!47)))))))))))))))))))
  ))
(define-fun |on_statement(database=database, sender=1)| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                    (= taken #b00)))
          (a!2 (and (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                    (bvule last_writer
                           (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|)))
                    |net[1][database].used[0]|
                    (= ((_ extract 4 2) |net[1][database].item[0]|) #b000)))
          (a!3 (or (= taken #b00) (and (not (= holder #b00)) (= holder #b10))))
          (a!6 (= ((_ extract 2 2) (bvadd #b001 (concat #b0 token))) #b0))
          (a!7 (and |net[0][database].used[0]|
                    (not (= ((_ extract 4 2) |net[0][database].item[0]|) #b000))))
          (a!10 (and |net[database][0].used[0]|
                     (not (= ((_ extract 4 2) |net[database][0].item[0]|) #b000))))
          (a!13 (or |net[database][1].used[0]|
                    (= taken #b00)
                    (and (not (= holder #b00)) (= holder #b10))))
          (a!17 (bvadd #b001
                       (concat #b0 (ite (= taken #b00) (bvadd #b01 token) token))))
          (a!25 (and (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                     (bvule last_writer
                            (bvadd #b11
                                   ((_ extract 3 2) |net[1][database].item[0]|))))))
    (let ((a!4 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                    a!3
                    |net[1][database].used[0]|
                    (or (not a!1) (bvule token #b10))
                    |net[database][1].used[0]|))
          (a!8 (= (ite a!7
                       (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|))
                       #b11)
                  #b11))
          (a!14 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                     a!13))
          (a!16 (or (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                    (not (and a!3 (not |net[database][1].used[0]|)))))
          (a!21 (or (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                    (not (and a!3 (= taken #b00)))))
          (a!22 (or (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                    a!6
                    (not (and a!3 (= taken #b00)))))
          (a!42 (ite (or (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                         (not a!3))
                     holder
                     #b10))
          (a!43 (ite (or (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                         (not a!3))
                     taken
                     #b10)))
    (let ((a!5 (or (and (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                        |net[1][database].used[0]|
                        (= ((_ extract 4 2) |net[1][database].item[0]|) #b000))
                   a!2
                   a!4))
          (a!9 (ite (or a!8 (not a!7))
                    #b11
                    (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|))))
          (a!15 (or (and (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                         |net[database][1].used[0]|)
                    a!14))
          (a!18 (not (= (ite a!16 ((_ extract 4 2) |net[database][1].item[0]|) a!17)
                        #b000)))
          (a!19 (ite a!16
                     ((_ extract 3 2) |net[database][1].item[0]|)
                     (bvadd #b01 (ite (= taken #b00) (bvadd #b01 token) token)))))
    (let ((a!11 (bvule a!9
                       (ite a!10
                            (bvadd #b11
                                   ((_ extract 3 2) |net[database][0].item[0]|))
                            #b11))))
    (let ((a!12 (ite a!11
                     a!9
                     (ite a!10
                          (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                          #b11))))
    (let ((a!20 (ite (bvule a!12 (ite (and a!15 a!18) (bvadd #b11 a!19) #b11))
                     a!12
                     (ite (and a!15 a!18) (bvadd #b11 a!19) #b11))))
    (let ((a!23 (or (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                    a!6
                    (not (and a!3 (= taken #b00)))
                    (bvule a!20 (ite a!21 token (bvadd #b01 token)))
                    (not a!22)))
          (a!24 (or (not a!22) (bvule a!20 (ite a!21 token (bvadd #b01 token)))))
          (a!27 (or (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                    (not (and a!3 (= taken #b00)))
                    (bvule a!20 (ite a!21 token (bvadd #b01 token)))
                    (not a!22))))
    (let ((a!26 (bvule (ite a!24 a!20 (ite a!21 token (bvadd #b01 token)))
                       (ite a!25
                            (bvadd #b11
                                   ((_ extract 3 2) |net[1][database].item[0]|))
                            last_writer))))
    (let ((a!28 (or (not (and a!23 a!26 (not a!27))) a!6))
          (a!29 (ite (and a!23 a!26)
                     (ite a!24 a!20 (ite a!21 token (bvadd #b01 token)))
                     (ite a!25
                          (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))
                          last_writer))))
    (let ((a!30 (bvule a!29
                       (ite (= |writes[0]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!31 (or (not (and a!28 a!30 a!23 a!26 (not a!27))) a!6))
          (a!32 (ite (and a!28 a!30)
                     a!29
                     (ite (= |writes[0]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!33 (bvule a!32
                       (ite (= |writes[1]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!34 (ite (and a!31 a!33)
                     a!32
                     (ite (= |writes[1]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!35 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[0][database].item[0]|)
                                      (bvmul #b11 a!34)))))
          (a!37 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][0].item[0]|)
                                      (bvmul #b11 a!34)))))
          (a!39 (bvadd #b001 (concat #b0 (bvadd #b11 (bvmul #b11 a!34) a!19))))
          (a!44 (= |token'|
                   (bvadd (bvmul #b11 a!34) (ite a!21 token (bvadd #b01 token)))))
          (a!45 (bvadd (bvmul #b11 a!34)
                       (ite a!25
                            (bvadd #b11
                                   ((_ extract 3 2) |net[1][database].item[0]|))
                            last_writer)))
          (a!46 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[0]|)
                                      (bvmul #b11 a!34)))))
          (a!47 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[1]|)
                                      (bvmul #b11 a!34))))))
    (let ((a!36 (concat (ite (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)
                             #b000
                             a!35)
                        ((_ extract 1 0) |net[0][database].item[0]|)))
          (a!38 (concat (ite (= ((_ extract 4 2) |net[database][0].item[0]|) #b000)
                             #b000
                             a!37)
                        ((_ extract 1 0) |net[database][0].item[0]|)))
          (a!40 (ite (= (ite a!16 ((_ extract 4 2) |net[database][1].item[0]|) a!17)
                        #b000)
                     #b000
                     a!39)))
    (let ((a!41 (ite a!15
                     (concat a!40
                             (ite a!16
                                  ((_ extract 1 0) |net[database][1].item[0]|)
                                  #b01))
                     #b00000)))
      (and |net[1][database].used[0]|
           (or (not a!1) (bvule token #b10))
           (not a!5)
           (= |net[0][database].used[0]'| |net[0][database].used[0]|)
           (= |net[0][database].item[0]'|
              (ite |net[0][database].used[0]| a!36 #b00000))
           (= |net[1][database].used[0]'| false)
           (= #b00000 |net[1][database].item[0]'|)
           (= |net[database][0].used[0]'| |net[database][0].used[0]|)
           (= |net[database][0].item[0]'|
              (ite |net[database][0].used[0]| a!38 #b00000))
           (= |net[database][1].used[0]'| a!15)
           (= |net[database][1].item[0]'| a!41)
           (= |holder'| a!42)
           (= |taken'| a!43)
           a!44
           (= |last_writer'| a!45)
           (= |asked[0]'| |asked[0]|)
           (= |asked[1]'| |asked[1]|)
           (= |lease[0]'| |lease[0]|)
           (= |lease[1]'| |lease[1]|)
           (= |writes[0]'| (ite (= |writes[0]| #b000) #b000 a!46))
           (= |writes[1]'| (ite (= |writes[1]| #b000) #b000 a!47)))))))))))))))))))
  ))
(define-fun |on_granted(i=0, sender=database)| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (and |net[0][database].used[0]|
                    (not (= ((_ extract 4 2) |net[0][database].item[0]|) #b000))))
          (a!4 (and |net[1][database].used[0]|
                    (not (= ((_ extract 4 2) |net[1][database].item[0]|) #b000))))
          (a!7 (and |net[database][1].used[0]|
                    (not (= ((_ extract 4 2) |net[database][1].item[0]|) #b000))))
          (a!11 (ite (= (ite (= |asked[0]| #b00)
                             |writes[0]|
                             ((_ extract 4 2) |net[database][0].item[0]|))
                        #b000)
                     #b11
                     (bvadd #b11
                            (ite (= |asked[0]| #b00)
                                 ((_ extract 1 0) |writes[0]|)
                                 ((_ extract 3 2) |net[database][0].item[0]|))))))
    (let ((a!2 (= (ite a!1
                       (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|))
                       #b11)
                  #b11)))
    (let ((a!3 (ite (or a!2 (not a!1))
                    #b11
                    (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|)))))
    (let ((a!5 (bvule a!3
                      (ite a!4
                           (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))
                           #b11))))
    (let ((a!6 (ite a!5
                    a!3
                    (ite a!4
                         (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))
                         #b11))))
    (let ((a!8 (bvule a!6
                      (ite a!7
                           (bvadd #b11 ((_ extract 3 2) |net[database][1].item[0]|))
                           #b11))))
    (let ((a!9 (ite a!8
                    a!6
                    (ite a!7
                         (bvadd #b11 ((_ extract 3 2) |net[database][1].item[0]|))
                         #b11))))
    (let ((a!10 (ite (bvule (ite (bvule a!9 token) a!9 token) last_writer)
                     (ite (bvule a!9 token) a!9 token)
                     last_writer)))
    (let ((a!12 (bvule (ite (bvule a!10 a!11) a!10 a!11)
                       (ite (= |writes[1]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!13 (ite a!12
                     (ite (bvule a!10 a!11) a!10 a!11)
                     (ite (= |writes[1]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!14 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[0][database].item[0]|)
                                      (bvmul #b11 a!13)))))
          (a!16 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[1][database].item[0]|)
                                      (bvmul #b11 a!13)))))
          (a!18 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][1].item[0]|)
                                      (bvmul #b11 a!13)))))
          (a!20 (concat #b0
                        (bvadd #b11
                               (bvmul #b11 a!13)
                               (ite (= |asked[0]| #b00)
                                    ((_ extract 1 0) |writes[0]|)
                                    ((_ extract 3 2) |net[database][0].item[0]|)))))
          (a!22 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[1]|)
                                      (bvmul #b11 a!13))))))
    (let ((a!15 (concat (ite (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)
                             #b000
                             a!14)
                        ((_ extract 1 0) |net[0][database].item[0]|)))
          (a!17 (concat (ite (= ((_ extract 4 2) |net[1][database].item[0]|) #b000)
                             #b000
                             a!16)
                        ((_ extract 1 0) |net[1][database].item[0]|)))
          (a!19 (concat (ite (= ((_ extract 4 2) |net[database][1].item[0]|) #b000)
                             #b000
                             a!18)
                        ((_ extract 1 0) |net[database][1].item[0]|)))
          (a!21 (ite (= (ite (= |asked[0]| #b00)
                             |writes[0]|
                             ((_ extract 4 2) |net[database][0].item[0]|))
                        #b000)
                     #b000
                     (bvadd #b001 a!20))))
      (and |net[database][0].used[0]|
           (= |net[0][database].used[0]'| |net[0][database].used[0]|)
           (= |net[0][database].item[0]'|
              (ite |net[0][database].used[0]| a!15 #b00000))
           (= |net[1][database].used[0]'| |net[1][database].used[0]|)
           (= |net[1][database].item[0]'|
              (ite |net[1][database].used[0]| a!17 #b00000))
           (= |net[database][0].used[0]'| false)
           (= #b00000 |net[database][0].item[0]'|)
           (= |net[database][1].used[0]'| |net[database][1].used[0]|)
           (= |net[database][1].item[0]'|
              (ite |net[database][1].used[0]| a!19 #b00000))
           (= |holder'| holder)
           (= |taken'| taken)
           (= |token'| (bvadd token (bvmul #b11 a!13)))
           (= |last_writer'| (bvadd last_writer (bvmul #b11 a!13)))
           (= |asked[0]'| |asked[0]|)
           (= |asked[1]'| |asked[1]|)
           (= |lease[0]'| |asked[0]|)
           (= |lease[1]'| |lease[1]|)
           (= |writes[0]'| a!21)
           (= |writes[1]'| (ite (= |writes[1]| #b000) #b000 a!22)))))))))))))))
  ))
(define-fun |on_granted(i=1, sender=database)| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (and |net[0][database].used[0]|
                    (not (= ((_ extract 4 2) |net[0][database].item[0]|) #b000))))
          (a!4 (and |net[1][database].used[0]|
                    (not (= ((_ extract 4 2) |net[1][database].item[0]|) #b000))))
          (a!7 (and |net[database][0].used[0]|
                    (not (= ((_ extract 4 2) |net[database][0].item[0]|) #b000))))
          (a!13 (ite (= (ite (= |asked[1]| #b00)
                             |writes[1]|
                             ((_ extract 4 2) |net[database][1].item[0]|))
                        #b000)
                     #b11
                     (bvadd #b11
                            (ite (= |asked[1]| #b00)
                                 ((_ extract 1 0) |writes[1]|)
                                 ((_ extract 3 2) |net[database][1].item[0]|))))))
    (let ((a!2 (= (ite a!1
                       (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|))
                       #b11)
                  #b11)))
    (let ((a!3 (ite (or a!2 (not a!1))
                    #b11
                    (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|)))))
    (let ((a!5 (bvule a!3
                      (ite a!4
                           (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))
                           #b11))))
    (let ((a!6 (ite a!5
                    a!3
                    (ite a!4
                         (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))
                         #b11))))
    (let ((a!8 (bvule a!6
                      (ite a!7
                           (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                           #b11))))
    (let ((a!9 (ite a!8
                    a!6
                    (ite a!7
                         (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                         #b11))))
    (let ((a!10 (ite (bvule (ite (bvule a!9 token) a!9 token) last_writer)
                     (ite (bvule a!9 token) a!9 token)
                     last_writer)))
    (let ((a!11 (bvule a!10
                       (ite (= |writes[0]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!12 (ite a!11
                     a!10
                     (ite (= |writes[0]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!14 (bvadd #b11
                       ((_ extract 3 2) |net[0][database].item[0]|)
                       (bvmul #b11 (ite (bvule a!12 a!13) a!12 a!13))))
          (a!16 (bvadd #b11
                       ((_ extract 3 2) |net[1][database].item[0]|)
                       (bvmul #b11 (ite (bvule a!12 a!13) a!12 a!13))))
          (a!18 (bvadd #b11
                       ((_ extract 3 2) |net[database][0].item[0]|)
                       (bvmul #b11 (ite (bvule a!12 a!13) a!12 a!13))))
          (a!20 (bvadd token (bvmul #b11 (ite (bvule a!12 a!13) a!12 a!13))))
          (a!21 (bvadd last_writer (bvmul #b11 (ite (bvule a!12 a!13) a!12 a!13))))
          (a!22 (bvadd #b11
                       ((_ extract 1 0) |writes[0]|)
                       (bvmul #b11 (ite (bvule a!12 a!13) a!12 a!13))))
          (a!24 (bvadd #b11
                       (bvmul #b11 (ite (bvule a!12 a!13) a!12 a!13))
                       (ite (= |asked[1]| #b00)
                            ((_ extract 1 0) |writes[1]|)
                            ((_ extract 3 2) |net[database][1].item[0]|)))))
    (let ((a!15 (concat (ite (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)
                             #b000
                             (bvadd #b001 (concat #b0 a!14)))
                        ((_ extract 1 0) |net[0][database].item[0]|)))
          (a!17 (concat (ite (= ((_ extract 4 2) |net[1][database].item[0]|) #b000)
                             #b000
                             (bvadd #b001 (concat #b0 a!16)))
                        ((_ extract 1 0) |net[1][database].item[0]|)))
          (a!19 (concat (ite (= ((_ extract 4 2) |net[database][0].item[0]|) #b000)
                             #b000
                             (bvadd #b001 (concat #b0 a!18)))
                        ((_ extract 1 0) |net[database][0].item[0]|)))
          (a!23 (= |writes[0]'|
                   (ite (= |writes[0]| #b000) #b000 (bvadd #b001 (concat #b0 a!22)))))
          (a!25 (ite (= (ite (= |asked[1]| #b00)
                             |writes[1]|
                             ((_ extract 4 2) |net[database][1].item[0]|))
                        #b000)
                     #b000
                     (bvadd #b001 (concat #b0 a!24)))))
      (and |net[database][1].used[0]|
           (= |net[0][database].used[0]'| |net[0][database].used[0]|)
           (= |net[0][database].item[0]'|
              (ite |net[0][database].used[0]| a!15 #b00000))
           (= |net[1][database].used[0]'| |net[1][database].used[0]|)
           (= |net[1][database].item[0]'|
              (ite |net[1][database].used[0]| a!17 #b00000))
           (= |net[database][0].used[0]'| |net[database][0].used[0]|)
           (= |net[database][0].item[0]'|
              (ite |net[database][0].used[0]| a!19 #b00000))
           (= |net[database][1].used[0]'| false)
           (= #b00000 |net[database][1].item[0]'|)
           (= |holder'| holder)
           (= |taken'| taken)
           (= |token'| a!20)
           (= |last_writer'| a!21)
           (= |asked[0]'| |asked[0]|)
           (= |asked[1]'| |asked[1]|)
           (= |lease[0]'| |lease[0]|)
           (= |lease[1]'| |asked[1]|)
           a!23
           (= |writes[1]'| a!25))))))))))))))
  ))
(define-fun |write(i=0)| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (or (= (ite |net[0][database].used[0]|
                           ((_ extract 4 2) |net[0][database].item[0]|)
                           |writes[0]|)
                      #b000)
                   (= (ite |net[0][database].used[0]|
                           ((_ extract 3 2) |net[0][database].item[0]|)
                           ((_ extract 1 0) |writes[0]|))
                      #b00)))
          (a!3 (and |net[1][database].used[0]|
                    (not (= ((_ extract 4 2) |net[1][database].item[0]|) #b000))))
          (a!6 (and |net[database][0].used[0]|
                    (not (= ((_ extract 4 2) |net[database][0].item[0]|) #b000))))
          (a!9 (and |net[database][1].used[0]|
                    (not (= ((_ extract 4 2) |net[database][1].item[0]|) #b000)))))
    (let ((a!2 (ite a!1
                    #b11
                    (bvadd #b11
                           (ite |net[0][database].used[0]|
                                ((_ extract 3 2) |net[0][database].item[0]|)
                                ((_ extract 1 0) |writes[0]|))))))
    (let ((a!4 (bvule a!2
                      (ite a!3
                           (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))
                           #b11))))
    (let ((a!5 (ite a!4
                    a!2
                    (ite a!3
                         (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|))
                         #b11))))
    (let ((a!7 (bvule a!5
                      (ite a!6
                           (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                           #b11))))
    (let ((a!8 (ite a!7
                    a!5
                    (ite a!6
                         (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                         #b11))))
    (let ((a!10 (bvule a!8
                       (ite a!9
                            (bvadd #b11
                                   ((_ extract 3 2) |net[database][1].item[0]|))
                            #b11))))
    (let ((a!11 (ite a!10
                     a!8
                     (ite a!9
                          (bvadd #b11 ((_ extract 3 2) |net[database][1].item[0]|))
                          #b11))))
    (let ((a!12 (ite (bvule (ite (bvule a!11 token) a!11 token) last_writer)
                     (ite (bvule a!11 token) a!11 token)
                     last_writer)))
    (let ((a!13 (bvule a!12
                       (ite (= |writes[1]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!14 (ite a!13
                     a!12
                     (ite (= |writes[1]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[1]|))))))
    (let ((a!15 (concat #b0
                        (bvadd #b11
                               (bvmul #b11 a!14)
                               (ite |net[0][database].used[0]|
                                    ((_ extract 3 2) |net[0][database].item[0]|)
                                    ((_ extract 1 0) |writes[0]|)))))
          (a!18 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[1][database].item[0]|)
                                      (bvmul #b11 a!14)))))
          (a!20 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][0].item[0]|)
                                      (bvmul #b11 a!14)))))
          (a!22 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][1].item[0]|)
                                      (bvmul #b11 a!14)))))
          (a!24 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[1]|)
                                      (bvmul #b11 a!14))))))
    (let ((a!16 (ite (= (ite |net[0][database].used[0]|
                             ((_ extract 4 2) |net[0][database].item[0]|)
                             |writes[0]|)
                        #b000)
                     #b000
                     (bvadd #b001 a!15)))
          (a!19 (concat (ite (= ((_ extract 4 2) |net[1][database].item[0]|) #b000)
                             #b000
                             a!18)
                        ((_ extract 1 0) |net[1][database].item[0]|)))
          (a!21 (concat (ite (= ((_ extract 4 2) |net[database][0].item[0]|) #b000)
                             #b000
                             a!20)
                        ((_ extract 1 0) |net[database][0].item[0]|)))
          (a!23 (concat (ite (= ((_ extract 4 2) |net[database][1].item[0]|) #b000)
                             #b000
                             a!22)
                        ((_ extract 1 0) |net[database][1].item[0]|))))
    (let ((a!17 (= |net[0][database].item[0]'|
                   (concat a!16
                           (ite |net[0][database].used[0]|
                                ((_ extract 1 0) |net[0][database].item[0]|)
                                #b10)))))
      (and (not (= |writes[0]| #b000))
           (not |net[0][database].used[0]|)
           (not |net[database][0].used[0]|)
           (= |net[0][database].used[0]'| true)
           a!17
           (= |net[1][database].used[0]'| |net[1][database].used[0]|)
           (= |net[1][database].item[0]'|
              (ite |net[1][database].used[0]| a!19 #b00000))
           (= |net[database][0].used[0]'| |net[database][0].used[0]|)
           (= |net[database][0].item[0]'|
              (ite |net[database][0].used[0]| a!21 #b00000))
           (= |net[database][1].used[0]'| |net[database][1].used[0]|)
           (= |net[database][1].item[0]'|
              (ite |net[database][1].used[0]| a!23 #b00000))
           (= |holder'| holder)
           (= |taken'| taken)
           (= |token'| (bvadd token (bvmul #b11 a!14)))
           (= |last_writer'| (bvadd last_writer (bvmul #b11 a!14)))
           (= |asked[0]'| |asked[0]|)
           (= |asked[1]'| |asked[1]|)
           (= |lease[0]'| |lease[0]|)
           (= |lease[1]'| |lease[1]|)
           (= #b000 |writes[0]'|)
           (= |writes[1]'| (ite (= |writes[1]| #b000) #b000 a!24)))))))))))))))))
  ))
(define-fun |write(i=1)| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (and |net[0][database].used[0]|
                    (not (= ((_ extract 4 2) |net[0][database].item[0]|) #b000))))
          (a!4 (ite (= (ite |net[1][database].used[0]|
                            ((_ extract 4 2) |net[1][database].item[0]|)
                            |writes[1]|)
                       #b000)
                    #b11
                    (bvadd #b11
                           (ite |net[1][database].used[0]|
                                ((_ extract 3 2) |net[1][database].item[0]|)
                                ((_ extract 1 0) |writes[1]|)))))
          (a!5 (and |net[database][0].used[0]|
                    (not (= ((_ extract 4 2) |net[database][0].item[0]|) #b000))))
          (a!8 (and |net[database][1].used[0]|
                    (not (= ((_ extract 4 2) |net[database][1].item[0]|) #b000)))))
    (let ((a!2 (= (ite a!1
                       (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|))
                       #b11)
                  #b11)))
    (let ((a!3 (ite (or a!2 (not a!1))
                    #b11
                    (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|)))))
    (let ((a!6 (bvule (ite (bvule a!3 a!4) a!3 a!4)
                      (ite a!5
                           (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                           #b11))))
    (let ((a!7 (ite a!6
                    (ite (bvule a!3 a!4) a!3 a!4)
                    (ite a!5
                         (bvadd #b11 ((_ extract 3 2) |net[database][0].item[0]|))
                         #b11))))
    (let ((a!9 (bvule a!7
                      (ite a!8
                           (bvadd #b11 ((_ extract 3 2) |net[database][1].item[0]|))
                           #b11))))
    (let ((a!10 (ite a!9
                     a!7
                     (ite a!8
                          (bvadd #b11 ((_ extract 3 2) |net[database][1].item[0]|))
                          #b11))))
    (let ((a!11 (ite (bvule (ite (bvule a!10 token) a!10 token) last_writer)
                     (ite (bvule a!10 token) a!10 token)
                     last_writer)))
    (let ((a!12 (bvule a!11
                       (ite (= |writes[0]| #b000)
                            #b11
                            (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!13 (ite a!12
                     a!11
                     (ite (= |writes[0]| #b000)
                          #b11
                          (bvadd #b11 ((_ extract 1 0) |writes[0]|))))))
    (let ((a!14 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[0][database].item[0]|)
                                      (bvmul #b11 a!13)))))
          (a!16 (concat #b0
                        (bvadd #b11
                               (bvmul #b11 a!13)
                               (ite |net[1][database].used[0]|
                                    ((_ extract 3 2) |net[1][database].item[0]|)
                                    ((_ extract 1 0) |writes[1]|)))))
          (a!19 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][0].item[0]|)
                                      (bvmul #b11 a!13)))))
          (a!21 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 3 2) |net[database][1].item[0]|)
                                      (bvmul #b11 a!13)))))
          (a!23 (bvadd #b001
                       (concat #b0
                               (bvadd #b11
                                      ((_ extract 1 0) |writes[0]|)
                                      (bvmul #b11 a!13))))))
    (let ((a!15 (concat (ite (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)
                             #b000
                             a!14)
                        ((_ extract 1 0) |net[0][database].item[0]|)))
          (a!17 (ite (= (ite |net[1][database].used[0]|
                             ((_ extract 4 2) |net[1][database].item[0]|)
                             |writes[1]|)
                        #b000)
                     #b000
                     (bvadd #b001 a!16)))
          (a!20 (concat (ite (= ((_ extract 4 2) |net[database][0].item[0]|) #b000)
                             #b000
                             a!19)
                        ((_ extract 1 0) |net[database][0].item[0]|)))
          (a!22 (concat (ite (= ((_ extract 4 2) |net[database][1].item[0]|) #b000)
                             #b000
                             a!21)
                        ((_ extract 1 0) |net[database][1].item[0]|))))
    (let ((a!18 (= |net[1][database].item[0]'|
                   (concat a!17
                           (ite |net[1][database].used[0]|
                                ((_ extract 1 0) |net[1][database].item[0]|)
                                #b10)))))
      (and (not (= |writes[1]| #b000))
           (not |net[1][database].used[0]|)
           (not |net[database][1].used[0]|)
           (= |net[0][database].used[0]'| |net[0][database].used[0]|)
           (= |net[0][database].item[0]'|
              (ite |net[0][database].used[0]| a!15 #b00000))
           (= |net[1][database].used[0]'| true)
           a!18
           (= |net[database][0].used[0]'| |net[database][0].used[0]|)
           (= |net[database][0].item[0]'|
              (ite |net[database][0].used[0]| a!20 #b00000))
           (= |net[database][1].used[0]'| |net[database][1].used[0]|)
           (= |net[database][1].item[0]'|
              (ite |net[database][1].used[0]| a!22 #b00000))
           (= |holder'| holder)
           (= |taken'| taken)
           (= |token'| (bvadd token (bvmul #b11 a!13)))
           (= |last_writer'| (bvadd last_writer (bvmul #b11 a!13)))
           (= |asked[0]'| |asked[0]|)
           (= |asked[1]'| |asked[1]|)
           (= |lease[0]'| |lease[0]|)
           (= |lease[1]'| |lease[1]|)
           (= |writes[0]'| (ite (= |writes[0]| #b000) #b000 a!23))
           (= #b000 |writes[1]'|)))))))))))))))
  ))
(define-fun |tick()| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (and (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                    |net[0][database].used[0]|
                    (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)))
          (a!2 (and (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                    (bvule last_writer
                           (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|)))
                    |net[0][database].used[0]|
                    (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)))
          (a!3 (or (= taken #b00) (and (not (= holder #b00)) (= holder #b01))))
          (a!4 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                    (= taken #b00)))
          (a!6 (and (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                    (bvule last_writer
                           (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|)))
                    |net[1][database].used[0]|
                    (= ((_ extract 4 2) |net[1][database].item[0]|) #b000)))
          (a!7 (or (= taken #b00) (and (not (= holder #b00)) (= holder #b10))))
          (a!8 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                    (= taken #b00)))
          (a!10 (and (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                     |net[1][database].used[0]|
                     (= ((_ extract 4 2) |net[1][database].item[0]|) #b000)))
          (a!14 (ite (= taken #b00)
                     taken
                     (concat #b0 (bvadd #b1 ((_ extract 0 0) taken)))))
          (a!15 (ite (= |asked[0]| #b00)
                     |asked[0]|
                     (concat #b0 (bvadd #b1 ((_ extract 0 0) |asked[0]|)))))
          (a!16 (ite (= |asked[1]| #b00)
                     |asked[1]|
                     (concat #b0 (bvadd #b1 ((_ extract 0 0) |asked[1]|)))))
          (a!17 (ite (= |lease[0]| #b00)
                     |lease[0]|
                     (concat #b0 (bvadd #b1 ((_ extract 0 0) |lease[0]|)))))
          (a!18 (ite (= |lease[1]| #b00)
                     |lease[1]|
                     (concat #b0 (bvadd #b1 ((_ extract 0 0) |lease[1]|))))))
    (let ((a!5 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                    a!3
                    |net[0][database].used[0]|
                    (or (not a!4) (bvule token #b10))
                    |net[database][0].used[0]|))
          (a!9 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                    a!7
                    |net[1][database].used[0]|
                    (or (not a!8) (bvule token #b10))
                    |net[database][1].used[0]|)))
    (let ((a!11 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                     (= taken #b00)
                     (not (bvule token #b10))
                     |net[0][database].used[0]|
                     (not (or a!1 a!2 a!5))))
          (a!12 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                     (= taken #b00)
                     (not (bvule token #b10))
                     |net[1][database].used[0]|
                     (not (or a!10 a!6 a!9)))))
    (let ((a!13 (or |net[database][0].used[0]|
                    |net[database][1].used[0]|
                    a!1
                    a!2
                    a!5
                    a!6
                    a!9
                    a!10
                    (and (not (= |writes[0]| #b000))
                         (not |net[0][database].used[0]|)
                         (not |net[database][0].used[0]|))
                    (and (not (= |writes[1]| #b000))
                         (not |net[1][database].used[0]|)
                         (not |net[database][1].used[0]|))
                    (and |net[0][database].used[0]|
                         (or (not a!4) (bvule token #b10)))
                    (and |net[1][database].used[0]|
                         (or (not a!8) (bvule token #b10)))
                    a!11
                    a!12)))
      (and (or (not (= taken #b00))
               (not (= |lease[0]| #b00))
               (not (= |asked[0]| #b00))
               (not (= |asked[1]| #b00))
               (not (= |lease[1]| #b00)))
           (not a!13)
           (= |net[0][database].used[0]'| |net[0][database].used[0]|)
           (= |net[0][database].item[0]'| |net[0][database].item[0]|)
           (= |net[1][database].used[0]'| |net[1][database].used[0]|)
           (= |net[1][database].item[0]'| |net[1][database].item[0]|)
           (= |net[database][0].used[0]'| |net[database][0].used[0]|)
           (= |net[database][0].item[0]'| |net[database][0].item[0]|)
           (= |net[database][1].used[0]'| |net[database][1].used[0]|)
           (= |net[database][1].item[0]'| |net[database][1].item[0]|)
           (= |holder'| holder)
           (= |taken'| a!14)
           (= |token'| token)
           (= |last_writer'| last_writer)
           (= |asked[0]'| a!15)
           (= |asked[1]'| a!16)
           (= |lease[0]'| a!17)
           (= |lease[1]'| a!18)
           (= |writes[0]'| |writes[0]|)
           (= |writes[1]'| |writes[1]|))))))
  ))
(define-fun |go beyond the horizon()| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (and (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                    (bvule last_writer
                           (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|)))
                    |net[0][database].used[0]|
                    (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)))
          (a!2 (or (= taken #b00) (and (not (= holder #b00)) (= holder #b01))))
          (a!3 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                    (= taken #b00)))
          (a!7 (and (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                    (bvule last_writer
                           (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|)))
                    |net[1][database].used[0]|
                    (= ((_ extract 4 2) |net[1][database].item[0]|) #b000)))
          (a!8 (or (= taken #b00) (and (not (= holder #b00)) (= holder #b10))))
          (a!9 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                    (= taken #b00))))
    (let ((a!4 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                    a!2
                    |net[0][database].used[0]|
                    (or (not a!3) (bvule token #b10))
                    |net[database][0].used[0]|))
          (a!10 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                     a!8
                     |net[1][database].used[0]|
                     (or (not a!9) (bvule token #b10))
                     |net[database][1].used[0]|)))
    (let ((a!5 (or (and (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                        |net[0][database].used[0]|
                        (= ((_ extract 4 2) |net[0][database].item[0]|) #b000))
                   a!1
                   a!4))
          (a!11 (or (and (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                         |net[1][database].used[0]|
                         (= ((_ extract 4 2) |net[1][database].item[0]|) #b000))
                    a!7
                    a!10)))
    (let ((a!6 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                    (= taken #b00)
                    (not (bvule token #b10))
                    |net[0][database].used[0]|
                    (not a!5)))
          (a!12 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                     (= taken #b00)
                     (not (bvule token #b10))
                     |net[1][database].used[0]|
                     (not a!11))))
      (and (or a!6 a!12)
           (= |net[0][database].used[0]'| |net[0][database].used[0]|)
           (= |net[0][database].item[0]'| |net[0][database].item[0]|)
           (= |net[1][database].used[0]'| |net[1][database].used[0]|)
           (= |net[1][database].item[0]'| |net[1][database].item[0]|)
           (= |net[database][0].used[0]'| |net[database][0].used[0]|)
           (= |net[database][0].item[0]'| |net[database][0].item[0]|)
           (= |net[database][1].used[0]'| |net[database][1].used[0]|)
           (= |net[database][1].item[0]'| |net[database][1].item[0]|)
           (= |holder'| holder)
           (= |taken'| taken)
           (= |token'| token)
           (= |last_writer'| last_writer)
           (= |asked[0]'| |asked[0]|)
           (= |asked[1]'| |asked[1]|)
           (= |lease[0]'| |lease[0]|)
           (= |lease[1]'| |lease[1]|)
           (= |writes[0]'| |writes[0]|)
           (= |writes[1]'| |writes[1]|))))))
  ))
(define-fun |go beyond the horizon by a fault()| ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3)) (|net[0][database].used[0]'| Bool) (|net[0][database].item[0]'| (_ BitVec 5)) (|net[1][database].used[0]'| Bool) (|net[1][database].item[0]'| (_ BitVec 5)) (|net[database][0].used[0]'| Bool) (|net[database][0].item[0]'| (_ BitVec 5)) (|net[database][1].used[0]'| Bool) (|net[database][1].item[0]'| (_ BitVec 5)) (|holder'| (_ BitVec 2)) (|taken'| (_ BitVec 2)) (|token'| (_ BitVec 2)) (|last_writer'| (_ BitVec 2)) (|asked[0]'| (_ BitVec 2)) (|asked[1]'| (_ BitVec 2)) (|lease[0]'| (_ BitVec 2)) (|lease[1]'| (_ BitVec 2)) (|writes[0]'| (_ BitVec 3)) (|writes[1]'| (_ BitVec 3))) Bool
  (and true
    (and false
         (= |net[0][database].used[0]'| |net[0][database].used[0]|)
         (= |net[0][database].item[0]'| |net[0][database].item[0]|)
         (= |net[1][database].used[0]'| |net[1][database].used[0]|)
         (= |net[1][database].item[0]'| |net[1][database].item[0]|)
         (= |net[database][0].used[0]'| |net[database][0].used[0]|)
         (= |net[database][0].item[0]'| |net[database][0].item[0]|)
         (= |net[database][1].used[0]'| |net[database][1].used[0]|)
         (= |net[database][1].item[0]'| |net[database][1].item[0]|)
         (= |holder'| holder)
         (= |taken'| taken)
         (= |token'| token)
         (= |last_writer'| last_writer)
         (= |asked[0]'| |asked[0]|)
         (= |asked[1]'| |asked[1]|)
         (= |lease[0]'| |lease[0]|)
         (= |lease[1]'| |lease[1]|)
         (= |writes[0]'| |writes[0]|)
         (= |writes[1]'| |writes[1]|))
  ))

; the property where it is asked, and no step is a fault of the model
(define-fun good ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3))) Bool
  (and true
    (let ((a!1 (and (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                    (bvule last_writer
                           (bvadd #b11 ((_ extract 3 2) |net[0][database].item[0]|)))
                    |net[0][database].used[0]|
                    (= ((_ extract 4 2) |net[0][database].item[0]|) #b000)))
          (a!2 (or (= taken #b00) (and (not (= holder #b00)) (= holder #b01))))
          (a!3 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                    (= taken #b00)))
          (a!5 (and (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                    (bvule last_writer
                           (bvadd #b11 ((_ extract 3 2) |net[1][database].item[0]|)))
                    |net[1][database].used[0]|
                    (= ((_ extract 4 2) |net[1][database].item[0]|) #b000)))
          (a!6 (or (= taken #b00) (and (not (= holder #b00)) (= holder #b10))))
          (a!7 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                    (= taken #b00))))
    (let ((a!4 (and (not (= ((_ extract 1 0) |net[0][database].item[0]|) #b10))
                    a!2
                    |net[0][database].used[0]|
                    (or (not a!3) (bvule token #b10))
                    |net[database][0].used[0]|))
          (a!8 (and (not (= ((_ extract 1 0) |net[1][database].item[0]|) #b10))
                    a!6
                    |net[1][database].used[0]|
                    (or (not a!7) (bvule token #b10))
                    |net[database][1].used[0]|)))
    (let ((a!9 (or (and (= ((_ extract 1 0) |net[0][database].item[0]|) #b10)
                        |net[0][database].used[0]|
                        (= ((_ extract 4 2) |net[0][database].item[0]|) #b000))
                   a!1
                   a!4
                   a!5
                   a!8
                   (and (= ((_ extract 1 0) |net[1][database].item[0]|) #b10)
                        |net[1][database].used[0]|
                        (= ((_ extract 4 2) |net[1][database].item[0]|) #b000))
                   (and (not (= |lease[0]| #b00)) (not (= |lease[1]| #b00))))))
      (not a!9))))
  ))

; type-correct states, the property, and what else holds in all reachable states
(define-fun invariant ((|net[0][database].used[0]| Bool) (|net[0][database].item[0]| (_ BitVec 5)) (|net[1][database].used[0]| Bool) (|net[1][database].item[0]| (_ BitVec 5)) (|net[database][0].used[0]| Bool) (|net[database][0].item[0]| (_ BitVec 5)) (|net[database][1].used[0]| Bool) (|net[database][1].item[0]| (_ BitVec 5)) (holder (_ BitVec 2)) (taken (_ BitVec 2)) (token (_ BitVec 2)) (last_writer (_ BitVec 2)) (|asked[0]| (_ BitVec 2)) (|asked[1]| (_ BitVec 2)) (|lease[0]| (_ BitVec 2)) (|lease[1]| (_ BitVec 2)) (|writes[0]| (_ BitVec 3)) (|writes[1]| (_ BitVec 3))) Bool
  (and true
    (or |net[0][database].used[0]| (= |net[0][database].item[0]| #b00000))
    (or (not |net[0][database].used[0]|)
        (and (bvule ((_ extract 1 0) |net[0][database].item[0]|) #b10)
             (bvule ((_ extract 4 2) |net[0][database].item[0]|) #b100)))
    (or |net[1][database].used[0]| (= |net[1][database].item[0]| #b00000))
    (or (not |net[1][database].used[0]|)
        (and (bvule ((_ extract 1 0) |net[1][database].item[0]|) #b10)
             (bvule ((_ extract 4 2) |net[1][database].item[0]|) #b100)))
    (or |net[database][0].used[0]| (= |net[database][0].item[0]| #b00000))
    (or (not |net[database][0].used[0]|)
        (and (bvule ((_ extract 1 0) |net[database][0].item[0]|) #b10)
             (bvule ((_ extract 4 2) |net[database][0].item[0]|) #b100)))
    (or |net[database][1].used[0]| (= |net[database][1].item[0]| #b00000))
    (or (not |net[database][1].used[0]|)
        (and (bvule ((_ extract 1 0) |net[database][1].item[0]|) #b10)
             (bvule ((_ extract 4 2) |net[database][1].item[0]|) #b100)))
    (bvule holder #b10)
    (bvule taken #b10)
    (bvule |asked[0]| #b10)
    (bvule |asked[1]| #b10)
    (bvule |lease[0]| #b10)
    (bvule |lease[1]| #b10)
    (bvule |writes[0]| #b100)
    (bvule |writes[1]| #b100)
    (good |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|)
    (= last_writer #b00)
    (let ((a!1 (or (and (or (= |net[database][1].item[0]| #b00000)) true)))
          (a!32 (or (= |asked[1]| #b00) (= |asked[1]| #b01) (= |asked[1]| #b10)))
          (a!79 (or (= |asked[0]| #b00) (= |asked[0]| #b01) (= |asked[0]| #b10)))
          (a!93 (or (and (or (= |net[database][1].item[0]| #b00101)) true)))
          (a!111 (or (and (or (= |net[database][1].item[0]| #b01001)) true))))
    (let ((a!2 (or (and (or (not |net[database][1].used[0]|)) a!1)))
          (a!94 (and (or (= |net[database][0].item[0]| #b00000))
                     (or (and (or |net[database][1].used[0]|) a!93))))
          (a!112 (and (or (= |net[database][0].item[0]| #b00000))
                      (or (and (or |net[database][1].used[0]|) a!111)))))
    (let ((a!3 (or (and (or (= |net[database][0].item[0]| #b00000)) a!2)))
          (a!43 (or (and (or (= |net[database][0].item[0]| #b00101)) a!2)))
          (a!59 (or (and (or (= |net[database][0].item[0]| #b01001)) a!2)))
          (a!95 (or (and (or (not |net[database][0].used[0]|)) (or a!94))))
          (a!113 (or (and (or (not |net[database][0].used[0]|)) (or a!112)))))
    (let ((a!4 (or (and (or (not |net[database][0].used[0]|)) a!3)))
          (a!44 (and (or (= |writes[1]| #b000))
                     (or (and (or |net[database][0].used[0]|) a!43))))
          (a!60 (and (or (= |writes[1]| #b000))
                     (or (and (or |net[database][0].used[0]|) a!59))))
          (a!96 (or (and (or (= |writes[1]| #b000)) a!95)))
          (a!114 (or (and (or (= |writes[1]| #b000)) a!113))))
    (let ((a!5 (or (and (or (= |writes[1]| #b000)) a!4)))
          (a!45 (or (and (or (= |lease[1]| #b00)) (or a!44))))
          (a!61 (or (and (or (= |lease[1]| #b00)) (or a!60))))
          (a!97 (or (and (or (= |writes[1]| #b000) (= |writes[1]| #b001)) a!4)))
          (a!115 (or (and (or (= |writes[1]| #b010)) a!4))))
    (let ((a!6 (or (and (or (= |lease[1]| #b00)) a!5)))
          (a!46 (or (and (or (= |net[1][database].item[0]| #b00000))
                         (or (and a!32 a!45)))))
          (a!47 (or (and (or (= |asked[1]| #b10)) a!45)))
          (a!62 (or (and (or (= |net[1][database].item[0]| #b00000))
                         (or (and a!32 a!61)))))
          (a!63 (or (and (or (= |asked[1]| #b10)) a!61)))
          (a!80 (or (and (or (= |lease[1]| #b01)) a!5)))
          (a!98 (or (and (or (= |lease[1]| #b01)) a!96)
                    (and (or (= |lease[1]| #b10)) a!97)))
          (a!101 (or (and (or (= |lease[1]| #b10)) a!5)))
          (a!116 (or (and (or (= |lease[1]| #b00)) a!114)
                     (and (or (= |lease[1]| #b10)) a!115))))
    (let ((a!7 (or (and (or (= |asked[1]| #b00)) a!6)))
          (a!9 (or (and (or (= |asked[1]| #b10)) a!6)))
          (a!21 (or (and (or (= |asked[1]| #b00) (= |asked[1]| #b01)) a!6)))
          (a!33 (or (and (or (= |net[1][database].item[0]| #b00000))
                         (or (and a!32 a!6)))))
          (a!48 (or (and (or (= |net[1][database].item[0]| #b00000)) a!47)))
          (a!64 (or (and (or (= |net[1][database].item[0]| #b00000)) a!63)))
          (a!81 (or (and (or (= |asked[1]| #b01)) a!80)))
          (a!83 (or (and (or (= |asked[1]| #b10)) a!80)))
          (a!99 (or (and (or (= |asked[1]| #b10)) a!98)))
          (a!102 (or (and (or (= |asked[1]| #b10)) a!101)))
          (a!117 (or (and (or (= |asked[1]| #b10)) a!116))))
    (let ((a!8 (or (and (or (= |net[1][database].item[0]| #b00000)) a!7)))
          (a!10 (or (and (or (= |net[1][database].item[0]| #b00000)) a!9)))
          (a!22 (or (and (or (= |net[1][database].item[0]| #b00000)) a!21)))
          (a!49 (or (and (or (not |net[1][database].used[0]|)) a!46)
                    (and (or |net[1][database].used[0]|) a!48)))
          (a!65 (or (and (or (not |net[1][database].used[0]|)) a!62)
                    (and (or |net[1][database].used[0]|) a!64)))
          (a!82 (or (and (or (= |net[1][database].item[0]| #b00000)) a!81)))
          (a!84 (or (and (or (= |net[1][database].item[0]| #b00000)) a!83)))
          (a!100 (or (and (or (= |net[1][database].item[0]| #b00000)) a!99)))
          (a!103 (or (and (or (= |net[1][database].item[0]| #b00110)) a!102)))
          (a!118 (or (and (or (= |net[1][database].item[0]| #b00000)) a!117)))
          (a!119 (or (and (or (= |net[1][database].item[0]| #b01010)) a!102))))
    (let ((a!11 (or (and (or (not |net[1][database].used[0]|)) a!8)
                    (and (or |net[1][database].used[0]|) a!10)))
          (a!23 (or (and (or (not |net[1][database].used[0]|)) a!22)
                    (and (or |net[1][database].used[0]|) a!10)))
          (a!34 (or (and (or (not |net[1][database].used[0]|)) a!33)
                    (and (or |net[1][database].used[0]|) a!10)))
          (a!50 (or (and (or (= |writes[0]| #b000)) a!49)))
          (a!66 (or (and (or (= |writes[0]| #b000)) a!65)))
          (a!85 (or (and (or (not |net[1][database].used[0]|)) a!82)
                    (and (or |net[1][database].used[0]|) a!84)))
          (a!104 (or (and (or (not |net[1][database].used[0]|)) a!100)
                     (and (or |net[1][database].used[0]|) a!103)))
          (a!120 (or (and (or (not |net[1][database].used[0]|)) a!118)
                     (and (or |net[1][database].used[0]|) a!119))))
    (let ((a!12 (or (and (or (= |writes[0]| #b000)) a!11)))
          (a!24 (or (and (or (= |writes[0]| #b000)) a!23)))
          (a!35 (or (and (or (= |writes[0]| #b000)) a!34)))
          (a!51 (or (and (or (= |writes[0]| #b000) (= |writes[0]| #b001)) a!34)))
          (a!67 (or (and (or (= |writes[0]| #b010)) a!34)))
          (a!86 (or (and (or (= |writes[0]| #b000)) a!85)))
          (a!105 (or (and (or (= |writes[0]| #b000)) a!104)))
          (a!121 (or (and (or (= |writes[0]| #b000)) a!120))))
    (let ((a!13 (or (and (or (= |lease[0]| #b00)) a!12)))
          (a!25 (or (and (or (= |lease[0]| #b00)) a!24)))
          (a!36 (or (and (or (= |lease[0]| #b01)) a!35)))
          (a!52 (or (and (or (= |lease[0]| #b01)) a!50)
                    (and (or (= |lease[0]| #b10)) a!51)))
          (a!55 (or (and (or (= |lease[0]| #b10)) a!35)))
          (a!68 (or (and (or (= |lease[0]| #b00)) a!66)
                    (and (or (= |lease[0]| #b10)) a!67)))
          (a!87 (or (and (or (= |lease[0]| #b00)) a!86)))
          (a!106 (or (and (or (= |lease[0]| #b00)) a!105)))
          (a!122 (or (and (or (= |lease[0]| #b00)) a!121))))
    (let ((a!14 (or (and (or (= |asked[0]| #b00)) a!13)))
          (a!16 (or (and (or (= |asked[0]| #b10)) a!13)))
          (a!26 (or (and (or (= |asked[0]| #b00)) a!25)))
          (a!28 (or (and (or (= |asked[0]| #b10)) a!25)))
          (a!37 (or (and (or (= |asked[0]| #b01)) a!36)))
          (a!39 (or (and (or (= |asked[0]| #b10)) a!36)))
          (a!53 (or (and (or (= |asked[0]| #b10)) a!52)))
          (a!56 (or (and (or (= |asked[0]| #b10)) a!55)))
          (a!69 (or (and (or (= |asked[0]| #b10)) a!68)))
          (a!75 (or (and (or (= |asked[0]| #b00) (= |asked[0]| #b01)) a!13)))
          (a!88 (or (and (or (= |net[0][database].item[0]| #b00000))
                         (or (and a!79 a!87)))))
          (a!89 (or (and (or (= |asked[0]| #b10)) a!87)))
          (a!107 (or (and (or (= |net[0][database].item[0]| #b00000))
                          (or (and a!79 a!106)))))
          (a!108 (or (and (or (= |asked[0]| #b10)) a!106)))
          (a!123 (or (and (or (= |net[0][database].item[0]| #b00000))
                          (or (and a!79 a!122)))))
          (a!124 (or (and (or (= |asked[0]| #b10)) a!122))))
    (let ((a!15 (or (and (or (= |net[0][database].item[0]| #b00000)) a!14)))
          (a!17 (or (and (or (= |net[0][database].item[0]| #b00000)) a!16)))
          (a!27 (or (and (or (= |net[0][database].item[0]| #b00000)) a!26)))
          (a!29 (or (and (or (= |net[0][database].item[0]| #b00000)) a!28)))
          (a!38 (or (and (or (= |net[0][database].item[0]| #b00000)) a!37)))
          (a!40 (or (and (or (= |net[0][database].item[0]| #b00000)) a!39)))
          (a!54 (or (and (or (= |net[0][database].item[0]| #b00000)) a!53)))
          (a!57 (or (and (or (= |net[0][database].item[0]| #b00110)) a!56)))
          (a!70 (or (and (or (= |net[0][database].item[0]| #b00000)) a!69)))
          (a!71 (or (and (or (= |net[0][database].item[0]| #b01010)) a!56)))
          (a!76 (or (and (or (= |net[0][database].item[0]| #b00000)) a!75)))
          (a!90 (or (and (or (= |net[0][database].item[0]| #b00000)) a!89)))
          (a!109 (or (and (or (= |net[0][database].item[0]| #b00000)) a!108)))
          (a!125 (or (and (or (= |net[0][database].item[0]| #b00000)) a!124))))
    (let ((a!18 (or (and (or (not |net[0][database].used[0]|)) a!15)
                    (and (or |net[0][database].used[0]|) a!17)))
          (a!30 (or (and (or (not |net[0][database].used[0]|)) a!27)
                    (and (or |net[0][database].used[0]|) a!29)))
          (a!41 (or (and (or (not |net[0][database].used[0]|)) a!38)
                    (and (or |net[0][database].used[0]|) a!40)))
          (a!58 (or (and (or (not |net[0][database].used[0]|)) a!54)
                    (and (or |net[0][database].used[0]|) a!57)))
          (a!72 (or (and (or (not |net[0][database].used[0]|)) a!70)
                    (and (or |net[0][database].used[0]|) a!71)))
          (a!77 (or (and (or (not |net[0][database].used[0]|)) a!76)
                    (and (or |net[0][database].used[0]|) a!17)))
          (a!91 (or (and (or (not |net[0][database].used[0]|)) a!88)
                    (and (or |net[0][database].used[0]|) a!90)))
          (a!110 (or (and (or (not |net[0][database].used[0]|)) a!107)
                     (and (or |net[0][database].used[0]|) a!109)))
          (a!126 (or (and (or (not |net[0][database].used[0]|)) a!123)
                     (and (or |net[0][database].used[0]|) a!125))))
    (let ((a!19 (or (and (or (= token #b00)) a!18)))
          (a!31 (or (and (or (= token #b00)) a!30)))
          (a!42 (or (and (or (= token #b00)) a!41)))
          (a!73 (or (and (or (= token #b00)) a!58) (and (or (= token #b01)) a!72)))
          (a!78 (or (and (or (= token #b00)) a!77)))
          (a!92 (or (and (or (= token #b00)) a!91)))
          (a!127 (or (and (or (= token #b00)) a!110)
                     (and (or (= token #b01)) a!126))))
    (let ((a!20 (or (and (or (= taken #b00)) a!19)))
          (a!74 (or (and (or (= taken #b00)) a!31)
                    (and (or (= taken #b01)) a!42)
                    (and (or (= taken #b10)) a!73)))
          (a!128 (or (and (or (= taken #b00)) a!78)
                     (and (or (= taken #b01)) a!92)
                     (and (or (= taken #b10)) a!127))))
      (or (and (or (= holder #b00)) a!20)
          (and (or (= holder #b01)) a!74)
          (and (or (= holder #b10)) a!128))))))))))))))))))
  ))

; what is to be shown: unsat throughout
(push 1)
(echo "initiation")
(assert (initial |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (not (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of ask(i=0)")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|ask(i=0)| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of ask(i=1)")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|ask(i=1)| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of on_statement(database=database, sender=0)")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|on_statement(database=database, sender=0)| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of on_statement(database=database, sender=1)")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|on_statement(database=database, sender=1)| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of on_granted(i=0, sender=database)")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|on_granted(i=0, sender=database)| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of on_granted(i=1, sender=database)")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|on_granted(i=1, sender=database)| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of write(i=0)")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|write(i=0)| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of write(i=1)")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|write(i=1)| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of tick()")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|tick()| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of go beyond the horizon()")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|go beyond the horizon()| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution of go beyond the horizon by a fault()")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (|go beyond the horizon by a fault()| |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]| |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|))
(assert (not (invariant |net[0][database].used[0]'| |net[0][database].item[0]'| |net[1][database].used[0]'| |net[1][database].item[0]'| |net[database][0].used[0]'| |net[database][0].item[0]'| |net[database][1].used[0]'| |net[database][1].item[0]'| |holder'| |taken'| |token'| |last_writer'| |asked[0]'| |asked[1]'| |lease[0]'| |lease[1]'| |writes[0]'| |writes[1]'|)))
(check-sat)
(pop 1)
(push 1)
(echo "safety")
(assert (invariant |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|))
(assert (not (good |net[0][database].used[0]| |net[0][database].item[0]| |net[1][database].used[0]| |net[1][database].item[0]| |net[database][0].used[0]| |net[database][0].item[0]| |net[database][1].used[0]| |net[database][1].item[0]| holder taken token last_writer |asked[0]| |asked[1]| |lease[0]| |lease[1]| |writes[0]| |writes[1]|)))
(check-sat)
(pop 1)
