# `npm test` runs these cases against the rules of the schema. It needs no gateway.
schema: schema.graphql
keyspace: Todo
data:
  Todo:
    plants: { title: Water the plants, isDone: false, ownerId: ada }
cases:
  - name: a user adds an item
    auth: { sub: ada }
    operation: CREATE
    key: new
    newValue: { title: Buy soil }
    expect: allow
  - name: a visitor cannot add an item
    operation: CREATE
    key: new
    newValue: { title: Buy soil }
    expect: deny
  - name: the owner reads an item
    auth: { sub: ada }
    operation: READ
    key: plants
    expect: allow
  - name: another user cannot read it
    auth: { sub: ben }
    operation: READ
    key: plants
    expect: deny
  - name: the owner finishes an item
    auth: { sub: ada }
    operation: UPDATE
    key: plants
    newValue: { isDone: true }
    expect: allow
  - name: another user cannot delete it
    auth: { sub: ben }
    operation: DELETE
    key: plants
    expect: deny
  - name: not even the owner can set doneAt
    auth: { sub: ada }
    operation: UPDATE
    key: plants
    newValue: { doneAt: '2030-01-01T00:00:00.000Z' }
    expect: deny
