"""Edits a small description, to show which changes compatibility.py refuses."""

import yaml
from compatibility import breaking_changes

from cluster import substitute

OLD = """
paths:
  /a:
    parameters: [{in: query, name: wait, schema: {type: integer}}]
    put:
      requestBody:
        content:
          json:
            schema:
              oneOf:
                - {type: object, required: [event], properties: {event: {const: ended}}}
                - {type: object, required: [], properties: {flow: {enum: [code]}}}
      responses:
        200: {content: {json: {schema: {type: array, items: {$ref: "#/components/Item"}}}}}
webhooks:
  alert: {post: {requestBody: {content: {json: {schema: {enum: [fraud]}}}}}}
components:
  Item:
    required: [id]
    properties:
      id: {type: string}
      reason: {oneOf: [{type: string, enum: [busy]}, {type: "null"}]}
"""
ITEM, BODY = "PUT /a response.200.json[]", "PUT /a request.body.json"

for old, new, expected in [
    ("[busy]", "[busy, late]", [f"{ITEM}.reason: the enum gains late"]),
    (", enum: [busy]", "", [f"{ITEM}.reason: the enum gains any other value"]),
    ("[fraud]", "[fraud, lock]", ["POST alert request.body.json: the enum gains lock"]),
    ("reason:", "cause:", [f"{ITEM}.reason is gone"]),
    ("flow:", "kind:", [f"{BODY}.flow is gone"]),
    ("name: wait", "name: hold", ["PUT /a request.query.wait is gone"]),
    ("/a:", "/b:", ["PUT /a is gone"]),
    ("put:", "post:", ["PUT /a is gone"]),
    ("200:", "201:", ["PUT /a response.200 is gone"]),
    ("required: []", "required: [flow]", [f"{BODY}.flow is now required"]),
    ("name: wait", "name: wait, required: true", ["PUT /a request.query.wait is now required"]),
    ("required: [id]", "required: []", [f"{ITEM}.id is no longer required"]),
    ("id: {type: string}", "id: {type: [string, 'null']}", [f"{ITEM}.id: the type null is new"]),
    ("[code]", "[pin]", [f"{BODY}.flow: the enum loses code"]),
    ("[code]", "[code, pin]", []),
    ("flow:", "language: {}, flow:", []),
    ("required: [event]", "required: []", []),
    ("reason:", "cause: {enum: [new]}\n      reason:", []),
    ("Item", "Entry", []),
]:
    found = list(breaking_changes(yaml.safe_load(OLD), yaml.safe_load(substitute(OLD, {old: new}))))
    assert found == expected, (old, new, found)
