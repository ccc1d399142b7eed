#!/usr/bin/env python3
"""Usage: api.py FOLDER [CRATE...]

Prints Rust code that uses every public item of the CRATEs, by default those for submissions, from
rustdoc's JSON in FOLDER. The code stops compiling when an item is removed or changes its type.

cargo-semver-checks (0.51) does not notice a changed type of a field or parameter. Such a change
breaks a submission, so the compiler does the check here.
"""

import json
import re
import sys
from pathlib import Path

PUBLIC = sys.argv[2:] or ["labrt", "labrpc", "contracts"]
# The reader of `grader linearizable`, which was public only for that command.
NOT_PROMISED = "linearizability::jepsen"
# Traits that the compiler implements and that stable Rust cannot name.
UNSTABLE = {"Freeze", "StructuralPartialEq", "UnsafeUnpin", "TrivialClone", "Drop"}

crates = {file.stem: json.loads(file.read_text()) for file in Path(sys.argv[1]).glob("*.json")}
PRIVATE = crates.keys() - PUBLIC
if sys.argv[2:]:
    # A course's suite can name more crates than a submission.
    PRIVATE -= {"labrt", "labrpc", "contracts", "protocol", "scenario"}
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
        if f"{path}::{name}" == NOT_PROMISED:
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
            inner = parts[1:3] if parts[2:3] in (["atomic"], ["mpsc"]) else parts[1:2]
            name = "::".join(["std", *inner, parts[-1]])
        elif parts[0] == "serde_core":
            name = "::".join(["serde", *parts[1:]])
        else:
            name = names.get(tuple(parts)) or f"{parts[0]}::{parts[-1]}"
        return name + self.arguments(path["args"])

    def arguments(self, given):
        if given and (call := given.get("parenthesized")):
            return f"({self.types(call['inputs'])}) -> {self.type(call['output'])}"
        given = (given or {}).get("angle_bracketed", {"args": [], "constraints": []})
        words = [one.get("lifetime") or self.type(one["type"]) for one in given["args"]]
        for one in given["constraints"]:
            words.append(f"{one['name']} = {self.type(one['binding']['equality']['type'])}")
        return f"<{', '.join(words)}>" if words else ""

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
            case "impl_trait", bounds:
                return f"(impl {self.bounds(bounds)})"
            case "dyn_trait", of:
                traits = [self.path(one["trait"]) for one in of["traits"]]
                return f"(dyn {' + '.join(filter(None, traits + [of['lifetime']]))})"
            case "function_pointer", {"sig": sig}:
                inputs = self.types(type for _, type in sig["inputs"])
                return f"fn({inputs}) -> {self.type(sig['output'])}"
            case "qualified_path", of:
                return f"{self.type(of['self_type'])}::{of['name']}"
        raise ValueError(f"cannot write the type {type}")

    def bounds(self, bounds):
        def bound(one):
            trait = one.get("trait_bound")
            maybe = "?" * bool(trait and trait["modifier"] == "maybe")
            return maybe + self.path(trait["trait"]) if trait else one["outlives"]

        return " + ".join(map(bound, bounds))

    def generics(self, *lists):
        """Returns the parameters of all `lists`, and their `where` clause."""
        parameters, conditions = [], []
        for generics in lists:
            for one in generics["params"]:
                kind = one["kind"].get("type", {})
                if not kind.get("is_synthetic"):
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
        return f"fn {name}{parameters}({', '.join(inputs)}) -> {output}{conditions}"

    def call(self, path, function, *outer):
        given = ", ".join(f"a{at}" for at in range(len(function["sig"]["inputs"])))
        types = [one for one in function["generics"]["params"] if "type" in one["kind"]]
        types = ", ".join(one["name"] for one in types if not one["kind"]["type"]["is_synthetic"])
        path += f"::<{types}>" if types else ""
        return f"{self.signature('f', function, *outer)} {{ {path}({given}) }}"


def members(crate, ids):
    return [crate["index"][str(id)] for id in ids if id is not None]


def uses_of_type(path, crate, kind, inner):
    generic = ", ".join(one["name"] for one in inner["generics"]["params"])
    own = f"{path}<{generic}>" if generic else path
    writer = Writer(crate, own)
    parameters, conditions = writer.generics(inner["generics"])
    if kind == "enum":
        for variant in members(crate, inner["variants"]):
            pattern = f"{path}::{variant['name']} {{ .. }}"
            yield f"fn f{parameters}(a: {own}){conditions} {{ matches!(a, {pattern}); }}"
    elif "plain" in inner["kind"]:
        fields = members(crate, inner["kind"]["plain"]["fields"])
        for field in fields:
            type = writer.type(field["inner"]["struct_field"])
            yield f"fn f{parameters}(a: {own}) -> {type}{conditions} {{ a.{field['name']} }}"
        # Submissions construct the data of a contract, so a new field would break them, too.
        is_data = path.startswith("contracts::") and not path.endswith("Instance")
        if is_data and not inner["kind"]["plain"]["has_stripped_fields"]:
            pattern = ", ".join(f"{field['name']}: _" for field in fields)
            yield f"fn f{parameters}({path} {{ {pattern} }}: {own}){conditions} {{}}"
    traits = []
    for block in (item["inner"]["impl"] for item in members(crate, inner["impls"])):
        if block["trait"] is None:
            writer = Writer(crate, Writer(crate).type(block["for"]))
            for item in members(crate, block["items"]):
                name = f"<{writer.own}>::{item['name']}"
                if function := item["inner"].get("function"):
                    yield writer.call(name, function, block["generics"])
                else:
                    type = writer.type(item["inner"]["assoc_const"]["type"])
                    yield f"fn f() -> {type} {{ {name} }}"
        elif not (block["blanket_impl"] or block["is_negative"] or block["generics"]["params"]):
            name = block["trait"]["path"].split("::")[-1]
            is_kept = name in ("Send", "Sync") or not block["is_synthetic"]
            is_own = block["for"].get("resolved_path", {}).get("path") == path.split("::")[-1]
            if is_kept and is_own and name not in UNSTABLE and not generic:
                traits.append(writer.path(block["trait"]).replace("<&", "<&'static "))
    # Submissions cannot name the types of the toolkit's other crates.
    if traits := [name for name in traits if not any(f"{one}::" in name for one in PRIVATE)]:
        yield f"fn f() where {own}: {' + '.join(sorted(traits))} {{}}"


def uses_of_trait(path, crate, trait):
    """Implements the trait with its required methods only, and calls each method."""
    required, items = [], members(crate, trait["items"])
    # The recorded lab uses the generic traits, and those that only name a set of bounds.
    if trait["generics"]["params"] or not items:
        yield f"use {path};"
        return
    for item in (item for item in items if "function" in item["inner"]):
        function = item["inner"]["function"]
        if not function["has_body"]:
            signature = Writer(crate).signature(item["name"], function, has_receiver=True)
            required.append(f"{signature} {{ loop {{}} }}")
        call = Writer(crate, "S").call(f"S::{item['name']}", function)
        yield f"struct W<S>(S); impl<S: {path}> W<S> {{ {call} }}"
    # No type is known that fits an associated type. The recorded lab implements such traits.
    if any("function" not in item["inner"] for item in items):
        yield f"use {path};"
        return
    above = Writer(crate).bounds(trait["bounds"])
    yield f"struct W<S>(S); impl<S> {path} for W<S> where Self: {above} {{ {' '.join(required)} }}"


def uses(path, crate, item):
    kind, inner = next(iter(item["inner"].items())) if item else (None, None)
    if kind == "function":
        yield Writer(crate).call(path, inner)
    elif kind == "constant":
        type = re.sub(r"&(?!')", "&'static ", Writer(crate).type(inner["type"]))
        yield f"fn f() -> {type} {{ {path} }}"
    elif kind in ("struct", "enum") and is_first_name(path, crate, item):
        yield f"use {path};"
        yield from uses_of_type(path, crate, kind, inner)
    elif kind == "trait" and is_first_name(path, crate, item):
        yield from uses_of_trait(path, crate, inner)
    else:
        yield f"use {path};"


def is_first_name(path, crate, item):
    return names.setdefault(tuple(crate["paths"][str(item["id"])]["path"]), path) == path


items = [
    found
    for name in crates.keys() - PRIVATE
    for found in walk(crates[name], crates[name]["index"][str(crates[name]["root"])], name)
]
items.sort(key=lambda found: (found[0].split("::")[0] not in PUBLIC, len(found[0]), found[0]))
for path, crate, item in items:
    if item:
        is_first_name(path, crate, item)
items = [found for found in items if found[0].split("::")[0] in PUBLIC]
for line in sorted({line for found in items for line in uses(*found)}):
    # The prelude's names keep the file short.
    line = re.sub(r"std::(boxed|clone|default|marker|option|result|string|vec)::", "", line)
    print(f"const _: () = {{ {line} }};".replace(" -> ()", ""))
