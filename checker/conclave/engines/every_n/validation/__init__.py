"""Translation validation: the formulas are compared with the compiled model, for one number of nodes at a time.

The idea is from Pnueli, Siegel and Singerman (TACAS 1998). Start reading at ``validator.py``.
"""
