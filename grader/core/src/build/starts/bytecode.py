"""Compile a server in the current folder, without running any of it.

Arguments: the folder for the products, the server's script or "", the name of the script's
product, and the modules. A module with an error or a warning is left to each start, which shows it.
"""

import sys

# That is the current folder, where a module may have the name of one of Python's.
del sys.path[0]

import _ast
import marshal
import os
import warnings

# This module has the same names as `importlib.util`, and is loaded already.
from _frozen_importlib_external import MAGIC_NUMBER, cache_from_source  # type: ignore

#: This code comes before the script's own, and sets what Python sets for a script. Under `-S`, it
#: adds what `site` has found here, without the search.
DISGUISE = """
__file__ = {file!r}
__loader__ = __import__("_frozen_importlib_external").SourceFileLoader(__name__, __file__)
if __import__("sys").flags.no_site:
    import site as _
    _.setquit(), _.setcopyright(), _.sethelper()
    _.sys.path[1:], _.sys.prefix, _.sys.exec_prefix = {places!r}
import sys as _
_.argv[0], _.path[0] = {script!r}, {folder!r}
del _
"""


def parse(text: "bytes | str", file: str) -> _ast.Module:
    return compile(text, file, "exec", _ast.PyCF_ONLY_AST)  # type: ignore[return-value]


def uses_library(folder: str) -> bool:
    """Whether a source imports the `lab_server.py` in `folder`, and under this name."""
    for source in (script, *modules):
        with open(source, "rb") as file:
            lines = [line.replace(b",", b" ").split() for line in file]
        for words in lines:
            is_plain = words[:1] == [b"import"] and b"lab_server" in words
            if is_plain or words[:2] == [b"from", b"lab_server"]:
                return os.path.isfile(os.path.join(folder, "lab_server.py"))
    return False


def as_script(text: bytes, script: str) -> object:
    """Python keeps no bytecode for a script. This code runs as if `script` had been started."""
    file = os.path.join(os.getcwd(), script) if sys.version_info >= (3, 9) else script
    folder = os.path.dirname(os.path.realpath(script))
    places = sys.path, sys.prefix, sys.exec_prefix
    disguise = DISGUISE.format(file=file, script=script, folder=folder, places=places)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("ignore")
        warnings.simplefilter("always", SyntaxWarning)
        compile(text, file, "exec")
    for it in caught:
        shown = warnings.formatwarning(it.message, it.category, it.filename, it.lineno)
        disguise += f"__import__('sys').stderr.write({shown!r})\n"
    if uses_library(folder):
        # It simulates clocks and random numbers, also for the modules that are imported before it.
        disguise += "__import__('lab_server')\n"
    tree, first = parse(text, file), 0
    # A docstring and imports from `__future__` must stay at the top.
    for statement in tree.body:
        is_text = isinstance(statement, _ast.Expr) and isinstance(statement.value, _ast.Constant)
        if not is_text and getattr(statement, "module", None) != "__future__":
            break
        first += 1
    tree.body[first:first] = parse(disguise, file).body
    return compile(tree, file, "exec")


def write(source: str, product: str, is_script: bool) -> None:
    try:
        with open(source, "rb") as file:
            text, about = file.read(), os.stat(source)
        path = os.path.abspath(source)
        code = as_script(text, source) if is_script else compile(text, path, "exec")
    except (OSError, SyntaxError, ValueError, RecursionError):
        return
    # The header of PEP 552: no flags, and the time and size of the source.
    header = [(it % 2**32).to_bytes(4, "little") for it in (0, int(about.st_mtime), about.st_size)]
    os.makedirs(os.path.dirname(product), exist_ok=True)
    with open(product, "wb") as out:
        out.write(b"".join([MAGIC_NUMBER, *header, marshal.dumps(code)]))  # type: ignore[arg-type]


warnings.simplefilter("ignore")
products, script, main, *modules = sys.argv[1:]
write(script, os.path.join(products, main), True)
warnings.simplefilter("error")
for module in modules:
    write(module, os.path.join(products, cache_from_source(module)), False)
