"""The output formats, one per module. ``conclave.command.reports.output`` defines their interface."""
