"""The output formats, one per module. ``conclave.reports.output`` defines their interface."""
