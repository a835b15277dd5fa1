module my_election

go 1.25
