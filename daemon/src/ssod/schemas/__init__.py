"""Defines the answers of ssod's API. The routes use these structs to describe their answers, and `ssoctl` uses them to read the
answers.
"""
