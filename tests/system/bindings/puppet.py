# SPDX-License-Identifier: MIT
"""A Python program that runs the code that a case sends, and responds with the value of its last expression."""
import ast
import json
import sys
import textwrap
import time
import traceback


def until(condition, seconds=30):
    """Waits for a condition, and returns its value."""
    end = time.monotonic() + seconds
    while not (value := condition()):
        if time.monotonic() > end:
            raise TimeoutError("the condition has not come true")
        time.sleep(0.01)
    return value


def raised(function):
    """Returns the class and the text of the function's exception."""
    try:
        function()
    except Exception as error:
        return f"{type(error).__name__}: {error}"
    return "nothing"


def run(code):
    statements = ast.parse(textwrap.dedent(code)).body
    last = statements.pop().value if isinstance(statements[-1], ast.Expr) else ast.Constant(None)
    exec(compile(ast.Module(statements, []), "<case>", "exec"), globals())
    return eval(compile(ast.fix_missing_locations(ast.Expression(last)), "<case>", "eval"), globals())


def serve():
    for line in sys.stdin:
        try:
            response = {"value": run(json.loads(line)["code"])}
        except Exception:
            response = {"error": traceback.format_exc()}
        print(json.dumps(response, default=repr), flush=True)


serve()
