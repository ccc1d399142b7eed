"""Lets gdb's expressions look through locks, guards and `Arc`s, and into vectors, as Rust's do."""

import itertools
import re

import gdb

#: The types that stand for the value inside of them.
WRAPPER = re.compile(r"(labrt|std)::sync::[\w:]*(Mutex|RwLock)\w*<|alloc::sync::Arc<")
#: The types that lie between a wrapper and its value, and the fields that lead through them.
LAYER = re.compile(r"alloc::sync::ArcInner<|core::(cell::UnsafeCell|ptr::non_null::NonNull)<")
LEADS_INSIDE = ("data", "lock", "ptr", "pointer", "value")

#: A string, which is left alone, or a variable with its fields and indices: `state.log[2].term`.
PATH = re.compile(r'"[^"]*"|(?<![\w$.:/])([^\W\d]\w*)((?:\.\w+(?:\(\))?|\[\d+\])+)')
STEP = re.compile(r"\.(\w+)|\[(\d+)\]")


def dereferenced(value: gdb.Value) -> gdb.Value:
    while value.type.strip_typedefs().code == gdb.TYPE_CODE_PTR:
        value = value.dereference()
    return value


def inside(value: gdb.Value) -> gdb.Value:
    """Return what `value` points to or guards, or else `value` itself."""
    value = dereferenced(value)
    name = value.type.name or ""
    # labrt's guards keep those of the standard library in an `Option`.
    if re.match(r"core::option::Option<std::sync::[\w:]*Guard<", name):
        return inside(value["Some"]["__0"])
    if not WRAPPER.match(name) and not LAYER.match(name):
        return value
    fields = [field.name for field in value.type.fields()]
    return next((inside(value[field]) for field in LEADS_INSIDE if field in fields), value)


def element(value: gdb.Value, index: int) -> gdb.Value:
    children = getattr(gdb.default_visualizer(value), "children", None)
    if children is None:
        return value[index]
    for _, child in itertools.islice(children(), index, None):
        return gdb.Value(child)
    raise gdb.GdbError(f"Index {index} is out of bounds.")


def rewritten(expression: str) -> str:
    """Return `expression` with a variable of gdb's in place of each path of fields."""
    numbers = itertools.count()

    def evaluated(path: "re.Match[str]") -> str:
        # An assignment needs the place itself, and a variable would be a copy.
        if not path[1] or re.match(r"\s*[-+]?=[^=]", expression[path.end() :]):
            return path[0]
        try:
            value = gdb.parse_and_eval(path[1])
            for field, index in STEP.findall(path[2]):
                name = f"__{field}" if field.isdigit() else field
                value = inside(value)[name] if field else element(inside(value), int(index))
        except gdb.error:
            return path[0]
        variable = f"lab_path_{next(numbers)}"
        gdb.set_convenience_variable(variable, value)
        return f"${variable}"

    return PATH.sub(evaluated, expression)


class Guarded:
    """Prints a lock or its guard as the value behind it."""

    def __init__(self, value: "gdb.Value | str") -> None:
        self.value = value

    def to_string(self) -> "gdb.Value | str":
        return self.value


def printer(value: gdb.Value) -> "Guarded | None":
    name = value.type.name or ""
    # gdb misreads the saved bytes, and would fill the screen with them.
    if name == "labapi::persister::Persister":
        return Guarded("Persister")
    try:
        return Guarded(inside(value)) if name.startswith("labrt") and WRAPPER.match(name) else None
    except gdb.error:
        return None


class Print(gdb.Command):
    """Print a value, even if the value is inside a lock. Example: print state.log[1].term"""

    def invoke(self, text: str, _from_terminal: bool) -> None:
        try:
            if re.fullmatch(r"\*\w+", text) and printer(gdb.parse_and_eval(text[1:])):
                text = text[1:]
            # `call` prints as gdb's own `print` does.
            gdb.execute(f"call {rewritten(text)}")
        except gdb.error as error:
            raise gdb.GdbError(error) from None


def install() -> None:
    gdb.pretty_printers.append(printer)
    Print("print", gdb.COMMAND_DATA, gdb.COMPLETE_EXPRESSION)
