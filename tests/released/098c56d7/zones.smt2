; Conclave certificate, form 1: an invariant of zones
; model: ./standby.py
; parameters: n=2 latency=7 slow_links=0
; property: uniqueness
; version: 0.12.0
; the bits of a location, from the highest: leads[1]:1 net[0][1].used[0]:1 net[0][1].item[0]:1 _net_older_0[0][1]:1 _net_older_1[0][1]:1 _beat_waited[0]:2 _take_over_waited[1]:2
; location 5: zones0
; location a5: zones1
; Each x is the age of a timer, message, stall or outage in ticks. To be shown: unsat throughout.
(set-logic QF_LIA)
(define-fun zones0 ((x1_0 Int) (x2_0 Int)) Bool (and (>= x2_0 0) (<= x1_0 50) (<= (- x1_0 x2_0) 7) (<= (- x2_0 x1_0) 0)))
(define-fun zones1 ((x1_0 Int) (x2_0 Int) (x3_0 Int)) Bool (and (<= (- x3_0 x1_0) 0) (<= (- x1_0 x3_0) 0) (>= x1_0 0) (<= x1_0 7) (<= (- x1_0 x2_0) (- 43)) (<= (- x2_0 x1_0) 50)))
(declare-const tied Bool)
(declare-const x1_0 Int)
(declare-const x2_0 Int)
(declare-const x3_0 Int)
(declare-const delay Int)
(push 1)
(echo "initiation in location 5")
(assert (and (not tied) (= x1_0 0) (= x2_0 0) (= x3_0 0)))
(assert (not (zones0 x1_0 x2_0)))
(check-sat)
(pop 1)
(push 1)
(echo "consecution in location 5")
(assert (zones0 x1_0 x2_0))
(assert (or (and (and (>= delay 0) (>= 50 (+ x1_0 delay)) (>= 150 (+ x2_0 delay))) (not (zones0 (+ x1_0 delay) (+ x2_0 delay)))) (and (<= 50 x1_0) (not (zones1 0 x2_0 0))) (and (<= 150 x2_0) (not false))))
(check-sat)
(pop 1)
(push 1)
(echo "safety in location a5")
(assert (zones1 x1_0 x2_0 x3_0))
(assert (<= 50 x1_0))
(check-sat)
(pop 1)
(push 1)
(echo "consecution in location a5")
(assert (zones1 x1_0 x2_0 x3_0))
(assert (or (and (and (>= delay 0) (>= 50 (+ x1_0 delay)) (>= 150 (+ x2_0 delay)) (>= 7 (+ x3_0 delay))) (not (zones1 (+ x1_0 delay) (+ x2_0 delay) (+ x3_0 delay)))) (and (<= 150 x2_0) (not false)) (not (zones0 x1_0 0))))
(check-sat)
(pop 1)
