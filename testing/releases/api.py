#!/usr/bin/env python3
"""Usage: api.py FOLDER submissions|labs|all

Prints Rust code that uses every public item of the crates for submissions, of those for a course's
labs, or of all crates that are not internal, from rustdoc's JSON in FOLDER. Each line stands by
itself, and stops compiling when an item is removed or changes its shape or type.

cargo-semver-checks (0.51) does not notice a changed type of a field or parameter. Such a change
breaks a submission, so the compiler does the check here.
"""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path

SUBMISSIONS = {"labrt", "labrpc", "contracts"}
SUITES = {f"{lab}_suite" for lab in ("raft", "kv", "weather", "bank", "mapreduce")}
LABS = {"labapi", "labkit", "linearizability"} | SUITES
# Source files of the crates that docs/releases.md calls internal: the parts of the command, the
# test support and the faulty solutions. `grader/src` is offered, because it has `grader::main`.
INTERNAL_SOURCES = re.compile(r"grader/(?!src/)|grader/handin/|testing/|labs/[^/]+/broken/")
# Traits that the compiler implements and that stable Rust cannot name.
UNSTABLE = {"Freeze", "StructuralPartialEq", "UnsafeUnpin", "TrivialClone", "Drop"}
# Other people's types whose public name does not follow from where they are defined.
ELSEWHERE = {
    "jiff::Date": "jiff::civil::Date",
    "jiff::TimeZone": "jiff::tz::TimeZone",
    "nix::Errno": "nix::errno::Errno",
    "rustix::Pid": "rustix::process::Pid",
    "std::os::UnixStream": "std::os::unix::net::UnixStream",
}

crates = {file.stem: json.loads(file.read_text()) for file in Path(sys.argv[1]).glob("*.json")}
INTERNAL = {
    name
    for name, crate in crates.items()
    if INTERNAL_SOURCES.match(crate["index"][str(crate["root"])]["span"]["filename"])
}
# The crates whose items are used, and those that the code may name.
USED, NAMED = {
    "submissions": (SUBMISSIONS, SUBMISSIONS),
    "labs": (LABS, SUBMISSIONS | LABS | {"protocol", "scenario"}),
    "all": (crates.keys() - INTERNAL, crates.keys() - INTERNAL),
}[sys.argv[2]]
PRIVATE = crates.keys() - NAMED
# The public name of each item, by the path at which it is defined.
names = {}


def find(crate, id):
    """Returns an item and its crate, which differs from `crate` for a re-export."""
    if str(id) in crate["index"] and crate["index"][str(id)]["crate_id"] == 0:
        return crate, crate["index"][str(id)]
    wanted = crate["paths"][str(id)]
    crate = crates.get(wanted["path"][0], {"paths": {}})
    for known_id, known in crate["paths"].items():
        if (known["path"], known["kind"]) == (wanted["path"], wanted["kind"]):
            return crate, crate["index"][known_id]
    return None, None


def walk(crate, module, path):
    """Yields the public items below `module`, each with its path and its crate."""
    for id in module["inner"]["module"]["items"]:
        home, item = find(crate, id)
        name = item["name"]
        if use := item["inner"].get("use"):
            name, (home, item) = use["name"], find(crate, use["id"])
            if use["is_glob"] and "enum" in item["inner"]:
                variants = members(home, item["inner"]["enum"]["variants"])
                yield from ((f"{path}::{one['name']}", home, one) for one in variants)
                continue
            if use["is_glob"]:
                yield from walk(home, item, path)
                continue
        yield f"{path}::{name}", home, item
        if item and "module" in item["inner"]:
            yield from walk(home, item, f"{path}::{name}")


class Writer:
    """Writes types of `crate` as a user of the crate would."""

    def __init__(self, crate, own="Self"):
        self.crate, self.own = crate, own

    def path(self, path):
        parts = self.crate["paths"][str(path["id"])]["path"]
        if parts[0] in ("core", "alloc", "std"):
            inner = parts[1:3] if parts[2:3] in (["atomic"], ["mpsc"], ["fd"]) else parts[1:2]
            name = "::".join(["std", *inner, parts[-1]])
        elif parts[0] == "serde_core":
            name = "::".join(["serde", *parts[1:]])
        else:
            name = names.get(tuple(parts)) or f"{parts[0]}::{parts[-1]}"
        return ELSEWHERE.get(name, name) + self.arguments(path["args"])

    def arguments(self, given):
        if given and (call := given.get("parenthesized")):
            return f"({self.types(call['inputs'])}) -> {self.type(call['output'])}"
        given = (given or {}).get("angle_bracketed", {"args": [], "constraints": []})
        words = [self.argument(one) for one in given["args"]]
        for one in given["constraints"]:
            words.append(f"{one['name']} = {self.type(one['binding']['equality']['type'])}")
        return f"<{', '.join(words)}>" if words else ""

    def argument(self, one: dict) -> str:
        if "const" in one:
            return one["const"]["expr"]
        return one.get("lifetime") or self.type(one["type"])

    def types(self, types):
        return ", ".join(map(self.type, types))

    def type(self, type):
        match next(iter((type or {"tuple": []}).items())):
            case "primitive", name:
                return "!" if name == "never" else name
            case "generic", name:
                return self.own if name == "Self" else name
            case "resolved_path", path:
                return self.path(path)
            case "tuple", types:
                return f"({self.types(types)}{',' * (len(types) == 1)})"
            case "slice", type:
                return f"[{self.type(type)}]"
            case "array", array:
                return f"[{self.type(array['type'])}; {array['len']}]"
            case "borrowed_ref", to:
                lifetime = f"{to['lifetime']} " if to["lifetime"] else ""
                return f"&{lifetime}{'mut ' * to['is_mutable']}{self.type(to['type'])}"
            case "raw_pointer", to:
                return f"*{'mut' if to['is_mutable'] else 'const'} {self.type(to['type'])}"
            case "impl_trait", bounds:
                return f"(impl {self.bounds(bounds)})"
            case "dyn_trait", of:
                traits = [binder(one) + self.path(one["trait"]) for one in of["traits"]]
                return f"(dyn {' + '.join(filter(None, traits + [of['lifetime']]))})"
            case "function_pointer", {"sig": sig} as of:
                inputs = self.types(type for _, type in sig["inputs"])
                return f"{binder(of)}fn({inputs}) -> {self.type(sig['output'])}"
            case "qualified_path", of:
                return f"{self.type(of['self_type'])}::{of['name']}"
        raise ValueError(f"cannot write the type {type}")

    def bounds(self, bounds):
        def bound(one):
            trait = one.get("trait_bound")
            maybe = "?" * bool(trait and trait["modifier"] == "maybe")
            if "use" in one:
                return f"use<{', '.join(name for it in one['use'] for name in it.values())}>"
            return binder(trait) + maybe + self.path(trait["trait"]) if trait else one["outlives"]

        return " + ".join(map(bound, bounds))

    def generics(self, *lists):
        """Returns the parameters of all `lists`, and their `where` clause."""
        parameters, conditions = [], []
        for generics in lists:
            for one in generics["params"]:
                kind = one["kind"].get("type", {})
                if const := one["kind"].get("const"):
                    parameters.append(f"const {one['name']}: {self.type(const['type'])}")
                elif not kind.get("is_synthetic"):
                    bounds = self.bounds(kind.get("bounds", []))
                    parameters.append(f"{one['name']}: {bounds}" if bounds else one["name"])
            for one in generics["where_predicates"]:
                one = one["bound_predicate"]
                conditions.append(f"{self.type(one['type'])}: {self.bounds(one['bounds'])}")
        parameters.sort(key=lambda one: not one.startswith("'"))
        return (
            f"<{', '.join(parameters)}>" if parameters else "",
            f" where {', '.join(conditions)}" if conditions else "",
        )

    def signature(self, name, function, *outer, has_receiver=False):
        sig = function["sig"]
        inputs = [f"a{at}: {self.type(type)}" for at, (_, type) in enumerate(sig["inputs"])]
        output = self.type(sig["output"])
        parameters, conditions = self.generics(*outer, function["generics"])
        if sig["inputs"] and sig["inputs"][0][0] == "self":
            if has_receiver:
                inputs[0] = inputs[0].replace("a0", "self", 1)
            elif inputs[0].startswith("a0: &") and re.search(r"&(?!')|'_", output):
                # Only `self` lends its lifetime to the result without a name.
                inputs[0] = inputs[0].replace("&", "&'s ", 1)
                output = re.sub(r"&(?!')", "&'s ", output).replace("'_", "'s")
                parameters = f"<'s, {parameters[1:] or '>'}"
        if not re.search("[&']", "".join(inputs)):
            output = static(output)
        return f"fn {name}{parameters}({', '.join(inputs)}) -> {output}{conditions}"

    def call(self, path, function, *outer):
        given = ", ".join(f"a{at}" for at in range(len(function["sig"]["inputs"])))
        types = [one for one in function["generics"]["params"] if "type" in one["kind"]]
        types = ", ".join(one["name"] for one in types if not one["kind"]["type"]["is_synthetic"])
        path += f"::<{types}>" if types else ""
        header = function["header"]
        marks = "const " * header["is_const"] + "unsafe " * header["is_unsafe"]
        return f"{marks}{self.signature('f', function, *outer)} {{ {path}({given}) }}"


def binder(of: dict) -> str:
    lifetimes = ", ".join(one["name"] for one in of["generic_params"])
    return f"for<{lifetimes}> " if lifetimes else ""


def applied(path: str, generics: dict) -> str:
    """Returns `path` with its own parameters as arguments."""
    given = ", ".join(one["name"] for one in generics["params"])
    return f"{path}<{given}>" if given else path


def members(crate, ids):
    return [crate["index"][str(id)] for id in ids if id is not None]


def uses_of_shape(path: str, own: str, writer: Writer, generics: dict, item: dict) -> Iterator[str]:
    """Makes and takes apart a variant, or a struct without named fields, in its own syntax."""
    inner = next(iter(item["inner"].values()))
    shape = inner["kind"]
    parameters, conditions = writer.generics(generics)
    if shape in ("plain", "unit"):
        yield f"fn f{parameters}(a: {own}) -> {own}{conditions} {{ matches!(a, {path}); {path} }}"
        return
    is_tuple = "tuple" in shape
    ids = shape["tuple"] if is_tuple else shape["struct"]["fields"]
    fields = members(writer.crate, ids)
    types = [writer.type(field["inner"]["struct_field"]) for field in fields]
    if is_tuple and None in ids:
        for field, type in zip(fields, types, strict=True):
            yield f"fn f{parameters}(a: {own}) -> {type}{conditions} {{ a.{field['name']} }}"
        return
    labels = ["" if is_tuple else f"{field['name']}: " for field in fields]
    given = ", ".join(f"{label}a{at}" for at, label in enumerate(labels))
    value = f"{path}({given})" if is_tuple else f"{path} {{ {given} }}"
    inputs = ", ".join(f"a{at}: {type}" for at, type in enumerate(types))
    yield f"fn f{parameters}({inputs}) -> {own}{conditions} {{ {value} }}"


def uses_of_impl(crate: dict, block: dict, of_type: dict) -> Iterator[str]:
    """Demands an implementation of a trait, with its associated types."""
    own = Writer(crate).type(block["for"])
    writer = Writer(crate, own)
    trait = writer.path(block["trait"])
    generics = block["generics"]
    if block["is_synthetic"]:
        # rustdoc leaves out the bounds that the type itself has.
        conditions = of_type["where_predicates"] + generics["where_predicates"]
        generics = {"params": of_type["params"], "where_predicates": conditions}
    parameters, conditions = writer.generics(generics)
    maybe = "?Sized + " * ("?std::marker::Sized" in parameters)
    conditions = conditions.replace(" + ?std::marker::Sized", "") if maybe else conditions
    own, trait = static(own), static(trait)
    generic = [one["name"] for one in generics["params"]]
    types = [name for name in generic if not name.startswith("'")]
    bound = f"{parameters[:-1]}, " if parameters else "<"
    demand = f"fn g{bound}Own: {maybe}{trait}>(){conditions} {{}}"
    demand += f" g::<{', '.join([*types, own])}>()"
    yield f"fn f{parameters}(_: &{own}){conditions} {{ {demand} }}"
    for item in members(crate, block["items"]):
        assigned = item["inner"].get("assoc_type")
        if assigned and has_name(crate, assigned["type"]):
            type = static(writer.type(assigned["type"]))
            given = f"_: &{own}, a: *const <{own} as {trait}>::{item['name']}"
            yield f"fn f{parameters}({given}) -> *const {type}{conditions} {{ a }}"


def has_name(crate: dict, type: dict) -> bool:
    """False for a public type in a private module, which no code outside can name."""
    id = type.get("resolved_path", {}).get("id")
    parts = crate["paths"][str(id)]["path"] if id is not None else [None]
    return parts[0] not in crates or tuple(parts) in names


def static(type: str) -> str:
    """Returns `type` for a place where no lifetime may be left out."""
    return re.sub(r"&(?!')", "&'static ", type).replace("'_", "'static")


def uses_of_type(path, crate, item):
    kind, inner = next(iter(item["inner"].items()))
    own = applied(path, inner["generics"])
    writer = Writer(crate, own)
    parameters, conditions = writer.generics(inner["generics"])
    if kind == "enum":
        for variant in members(crate, inner["variants"]):
            name = f"{path}::{variant['name']}"
            yield from uses_of_shape(name, own, writer, inner["generics"], variant)
    elif "plain" not in inner["kind"]:
        yield from uses_of_shape(path, own, writer, inner["generics"], item)
    else:
        fields = members(crate, inner["kind"]["plain"]["fields"])
        for field in fields:
            type = writer.type(field["inner"]["struct_field"])
            # A pointer, since no field can be moved out of a type with a destructor.
            place = f"&raw const a.{field['name']}"
            yield f"fn f{parameters}(a: {own}) -> *const {type}{conditions} {{ {place} }}"
        # Submissions construct the data of a contract, so a new field would break them, too.
        is_data = path.startswith("contracts::") and not path.endswith("Instance")
        if is_data and not inner["kind"]["plain"]["has_stripped_fields"]:
            pattern = ", ".join(f"{field['name']}: _" for field in fields)
            yield f"fn f{parameters}({path} {{ {pattern} }}: {own}){conditions} {{}}"
    traits = []
    for block in (item["inner"]["impl"] for item in members(crate, inner["impls"])):
        if block["trait"] is None:
            writer = Writer(crate, Writer(crate).type(block["for"]))
            for member in members(crate, block["items"]):
                name = f"<{writer.own}>::{member['name']}"
                if function := member["inner"].get("function"):
                    yield writer.call(name, function, block["generics"])
                else:
                    type = writer.type(member["inner"]["assoc_const"]["type"])
                    type = static(type)
                    given, where = writer.generics(block["generics"])
                    yield f"fn f{given}() -> {type}{where} {{ {name} }}"
        elif not (block["blanket_impl"] or block["is_negative"]):
            name = block["trait"]["path"].split("::")[-1]
            if name in UNSTABLE or (block["is_synthetic"] and name not in ("Send", "Sync")):
                continue
            is_own = block["for"].get("resolved_path", {}).get("id") == item["id"]
            has_types = any("assoc_type" in one["inner"] for one in members(crate, block["items"]))
            trait = writer.path(block["trait"])
            if is_own and own == path and not has_types and not block["generics"]["params"]:
                traits.append(static(trait))
            elif is_own and own == path and trait == "serde::de::Deserialize<'de>":
                traits.append("serde::de::DeserializeOwned")
            else:
                yield from uses_of_impl(crate, block, inner["generics"])
    if traits := [name for name in traits if is_nameable(name)]:
        yield f"fn f() where {own}: {' + '.join(sorted(traits))} {{}}"


def is_nameable(code: str) -> bool:
    """Whether `code` names no crate that is out of its reach. The set `all` has the rest."""
    return PRIVATE.isdisjoint(re.findall(r"(?<![:\w])(\w+)::", code))


def uses_of_trait(path, crate, trait):
    """Uses each item of the trait, and implements the trait with its required items only."""
    own = applied(path, trait["generics"])
    parameters, conditions = Writer(crate, "Own").generics(trait["generics"])
    generic = [one["name"] for one in trait["generics"]["params"]]
    head = f"{parameters[:-1]}, " if parameters else "<"
    wrapper = f"W<{', '.join([*generic, 'Own'])}>"
    declared = f"struct {wrapper}({', '.join([*generic, 'Own'])});"
    user, required = Writer(crate, "Own"), []
    for item in members(crate, trait["items"]):
        name, (kind, inner) = item["name"], next(iter(item["inner"].items()))
        if kind == "function":
            use = user.call(f"Own::{name}", inner)
            if not inner["has_body"]:
                signature = Writer(crate).signature(name, inner, has_receiver=True)
                required.append(f"{signature} {{ loop {{}} }}")
        elif kind == "assoc_const":
            type = static(user.type(inner["type"]))
            use = f"fn f() -> {type} {{ Own::{name} }}"
            if inner["value"] is None:
                required.append(f"const {name}: {type} = Own::{name};")
        else:
            use = f"fn f(_: &Own::{name}) {{}}"
            required.append(f"type {name} = Own::{name};")
        yield f"{declared} impl{head}Own: {own}> {wrapper}{conditions} {{ {use} }}"
    for block in (item["inner"]["impl"] for item in members(crate, trait["implementations"])):
        if "generic" in block["for"]:
            # It is implemented for all that fits, so nobody else can implement it.
            return
    above = f"{conditions}," if conditions else " where"
    above += f" Self: {Writer(crate).bounds(trait['bounds'])}"
    yield f"{declared} impl{head}Own: {own}> {own} for {wrapper}{above} {{ {' '.join(required)} }}"


def uses(path, crate, item):
    kind, inner = next(iter(item["inner"].items())) if item else (None, None)
    if kind == "function":
        yield Writer(crate).call(path, inner)
    elif kind == "constant":
        type = static(Writer(crate).type(inner["type"]))
        yield f"fn f() -> {type} {{ {path} }}"
    elif kind == "static":
        type = static(Writer(crate).type(inner["type"]))
        yield f"fn f() -> &'static {type} {{ &{path} }}"
    else:
        yield f"use {path};"
    if kind == "enum":
        # An alias of a type, or a constant in place of a variant, cannot be imported from.
        yield from (f"use {path}::{one['name']};" for one in members(crate, inner["variants"]))
    if kind in ("struct", "enum") and is_first_name(path, crate, item):
        yield from uses_of_type(path, crate, item)
    elif kind == "trait" and is_first_name(path, crate, item):
        yield from uses_of_trait(path, crate, inner)
    elif kind in ("struct", "enum", "type_alias"):
        writer = Writer(crate)
        parameters, conditions = writer.generics(inner["generics"])
        if kind == "type_alias":
            same = writer.type(inner["type"])
        else:
            same = applied(writer.path({"id": item["id"], "args": None}), inner["generics"])
        own = applied(path, inner["generics"])
        yield f"fn f{parameters}(a: *const {own}) -> *const {same}{conditions} {{ a }}"


def is_first_name(path, crate, item):
    return names.setdefault(tuple(crate["paths"][str(item["id"])]["path"]), path) == path


items = [
    found
    for name in crates.keys() - PRIVATE
    for found in walk(crates[name], crates[name]["index"][str(crates[name]["root"])], name)
]


def rank(path: str) -> tuple:
    """The name by which most people reach an item comes first."""
    crate = path.split("::")[0]
    return crate not in SUBMISSIONS, crate not in LABS, len(path), path


items.sort(key=lambda found: rank(found[0]))
for path, crate, item in items:
    if item:
        is_first_name(path, crate, item)
items = [found for found in items if found[0].split("::")[0] in USED]
for line in sorted({line for found in items for line in uses(*found) if is_nameable(line)}):
    # The prelude's names keep the file short.
    line = re.sub(r"std::(boxed|clone|default|marker|option|result|string)::", "", line)
    line = line.replace("std::vec::Vec<", "Vec<")
    print(f"const _: () = {{ {line} }};".replace(" -> ()", ""))
