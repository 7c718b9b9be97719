# tests/e2e/suites/openapi.py compares this file with the routes and the responses of a node.
openapi: 3.1.0
info:
  title: escd console API and streams
  version: '1'
  description: |
    http-api.md describes authentication, permissions, errors, positions and cursors, and the REST v2 and v3 routes.

    - Integers have 64 bits. `at` and other points in time are Unix time in milliseconds, or microseconds if the name ends in `_us`.
    - A value that is unknown, or that ACLs hide from the user, is null or absent.
    - `events` in a name means records or offsets, except in the timelines of slow requests.
    - `sort` names a field. The prefix `-` selects descending order, and the first field of the pattern is the default.
    - For a stream, `x-events` gives the schema of each type of Server-Sent Event. A WebSocket message has the form
      `{"event": TYPE, "id": ID, "data": DATA}`.
    - A login, a logout and any change that is authenticated by a session cookie need the header `X-EventStreamCore-Console: 1`.
servers: [{url: 'http://127.0.0.1:9644'}]
security: [{}, {basic: []}, {bearer: []}]

paths:
  /api/state:
    get:
      summary: Returns the cluster state
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/State'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/nodes/{node}:
    parameters: [{name: node, in: path, required: true, schema: {type: integer}}]
    get:
      summary: Returns the details of a node
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/NodeDetails'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/attention:
    get:
      summary: Lists the problems that need an operator
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Problems'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/history:
    get:
      summary: Returns the last 24 hours of measurements
      description: >-
        Each node records the history of the whole cluster, so a node's history is available while that node is down. A node fills
        the gaps of its own downtime from the other nodes, if it can reach their `admin.listen`. After a restart, earlier values
        have a resolution of one minute. limits.md states which topics and consumer groups have a history.
      parameters:
        - name: minutes
          in: query
          schema: {type: integer, minimum: 1, maximum: 1440}
          description: The range, instead of `hours`. Up to 60, the step is a multiple of 5 seconds, and otherwise of a minute
        - name: hours
          in: query
          schema: {type: integer, minimum: 1, maximum: 24, default: 24}
          description: The range, with a step of whole minutes
        - name: points
          in: query
          schema: {type: integer, minimum: 1, maximum: 1440, default: 288}
          description: The maximum number of points
        - {name: group, in: query, schema: {type: string}, description: Selects a consumer group instead of the cluster}
        - {name: topic, in: query, schema: {type: string}, description: Selects a topic instead of the cluster}
        - name: top_groups
          in: query
          schema: {type: integer, minimum: 0, maximum: 10}
          description: Adds this number of consumer groups with the highest current lag
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/History'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/slow-requests:
    get:
      summary: Returns the causes and timelines of slow requests
      description: '`esctl cluster slow --since` prints the same JSON.'
      parameters:
        - {name: from_ms, in: query, schema: {type: integer}, description: Selects the requests that ended after this time}
        - {name: to_ms, in: query, schema: {type: integer}, description: Selects the requests that ended before this time}
        - name: minutes
          in: query
          schema: {type: integer, minimum: 1, maximum: 10080, default: 60}
          description: The length of the range, instead of `from_ms`
        - {name: topic, in: query, schema: {type: string}}
        - {name: node, in: query, schema: {type: integer}, description: The node that served the requests}
        - {name: api, in: query, schema: {enum: [produce, fetch]}}
        - {name: limit, in: query, schema: {type: integer, minimum: 0, maximum: 200, default: 20}, description: The number of timelines}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/SlowRequests'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/latency-budgets:
    get:
      summary: Returns the use of the latency budgets
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/LatencyBudgets'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/mirrors:
    get:
      summary: Lists the mirrors
      description: Requires Alter on the cluster.
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Mirrors'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/mirrors/{mirror}:
    parameters: [{name: mirror, in: path, required: true, schema: {type: string}}]
    get:
      summary: Returns a mirror with its problems and one page of its topics
      description: Requires Alter on the cluster.
      parameters:
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
        - {name: sort, in: query, schema: {type: string, pattern: '^-?(name|state|partitions|lag_records|lag_ms|missed)$'}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/MirrorDetails'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/topics:
    get:
      summary: Lists the topics
      parameters:
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
        - name: sort
          in: query
          schema: {type: string, pattern: '^-?(name|partitions|events|records|bytes|events_per_second|bytes_per_day)$'}
        - name: internal
          in: query
          schema: {type: boolean, default: true}
          description: If false, the list, `total` and `partitions` omit internal topics
        - {name: filled, in: query, schema: {type: boolean, default: false}, description: Omits empty topics}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Topics'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/topics/{topic}:
    parameters: [{name: topic, in: path, required: true, schema: {type: string}}]
    get:
      summary: Returns a topic with one page of its partitions
      parameters:
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Topic'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/topic-settings:
    get:
      summary: Describes the settings of a new topic
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/TopicSettings'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/topics/{topic}/settings:
    parameters: [{name: topic, in: path, required: true, schema: {type: string}}]
    get:
      summary: Describes the settings of a topic
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/TopicSettings'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/topics/{topic}/events:
    parameters: [{name: topic, in: path, required: true, schema: {type: string}}]
    get:
      summary: Returns a page of records
      description: The scan stops after two seconds, so a short page does not mean that there are no more records.
      parameters:
        - name: at
          in: query
          schema: {$ref: '#/components/schemas/Position'}
          description: Returns the records from this position on. By default, the page has the newest records
        - {name: before, in: query, schema: {type: string}, description: A cursor from an earlier page; returns older records}
        - {name: after, in: query, schema: {type: string}, description: A cursor from an earlier page; returns newer records}
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/text'
        - $ref: '#/components/parameters/where'
        - $ref: '#/components/parameters/fields'
        - $ref: '#/components/parameters/cut'
      responses: &events
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/RecordPage'}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: The same as GET, with its query parameters in the body
      requestBody: {$ref: '#/components/requestBodies/Form'}
      responses: *events
  /api/topics/{topic}/transactions:
    parameters: [{name: topic, in: path, required: true, schema: {type: string}}]
    get:
      summary: Lists the open transactions of a topic, oldest first
      description: Requires Read on the topic.
      parameters:
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/TopicTransactions'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/topics/{topic}/empty:
    parameters: [{name: topic, in: path, required: true, schema: {type: string}}]
    post:
      summary: Deletes the records before a position
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/DeleteRecords'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/DeletedRecords'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/topics/{topic}/copy:
    parameters: [{name: topic, in: path, required: true, schema: {type: string}}]
    post:
      summary: Creates a topic with the same partition count and settings, but without the records
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/TopicCopy'}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/TopicCopy'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/groups:
    get:
      summary: Lists the consumer groups
      parameters:
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
        - {name: sort, in: query, schema: {type: string, pattern: '^-?(name|state|lag_events|lag_ms)$'}}
        - name: topic
          in: query
          schema: {type: string}
          description: Selects the consumer groups that consume this topic, and reports their lag on it
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/ConsumerGroups'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/groups/{group}:
    parameters: [{name: group, in: path, required: true, schema: {type: string}}]
    get:
      summary: Returns a consumer group with one page of its partitions
      parameters:
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
        - {name: sort, in: query, schema: {type: string, pattern: '^-?(topic|partition|lag_events|lag_ms)$'}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/ConsumerGroup'}}}}
        default: {$ref: '#/components/responses/Error'}
    patch:
      summary: Hides or shows the warning about lag without members, for all users
      description: Requires Describe and AlterConfigs on the consumer group.
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Mute'}}}}
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Error'}
    delete:
      summary: Deletes a consumer group that has no members
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Error'}
  /api/groups/{group}/reset:
    parameters: [{name: group, in: path, required: true, schema: {type: string}}]
    post:
      summary: Resets the offsets of a consumer group that has no members
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/ResetOffsets'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/NewOffsets'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/groups/{group}/offsets/{topic}:
    parameters:
      - {name: group, in: path, required: true, schema: {type: string}}
      - {name: topic, in: path, required: true, schema: {type: string}}
    delete:
      summary: Deletes the offsets for a topic to which no member is subscribed
      parameters:
        - $ref: '#/components/parameters/partition'
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Error'}
  /api/transactions:
    get:
      summary: Lists the open transactions that the user may describe, oldest first
      parameters:
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Transactions'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/transactions/abort:
    post:
      summary: Aborts an open transaction
      description: >-
        The status is 409 if no such transaction is open. Requires Describe on the transactional id and Alter on the cluster. If
        the transaction has no topic that the user may describe, it requires Write on the id instead.
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Abort'}}}}
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Error'}
  /api/quotas:
    get:
      summary: Lists the quotas
      description: Requires DescribeConfigs on the cluster.
      parameters:
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Quotas'}}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      summary: Replaces all quotas of one entity
      description: Empty `values` delete them. Requires AlterConfigs on the cluster.
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Quota'}}}}
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Error'}
  /api/users:
    get:
      summary: Lists the users
      parameters:
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/limit'
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Users'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/users/{user}:
    parameters: [{name: user, in: path, required: true, schema: {type: string}}]
    patch:
      summary: Locks or unlocks a user
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Lock'}}}}
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Error'}
    delete:
      summary: Deletes a user
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Error'}
  /api/refusals:
    get:
      summary: Lists the permissions that clients have lacked since the nodes started
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Denials'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/session:
    get:
      summary: Returns the current user
      description: Needs no authentication.
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Session'}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Logs in and sets the session cookie
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Login'}}}}
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Error'}
    delete:
      summary: Logs out
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Error'}
  /api/session/sso/{issuer}/begin:
    parameters: [{name: issuer, in: path, required: true, schema: {type: string}}]
    post:
      summary: Starts single sign-on
      description: The issuer then redirects the browser to `/login/{issuer}`.
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/SsoRequest'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/SsoRedirect'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/session/sso/{issuer}/finish:
    parameters: [{name: issuer, in: path, required: true, schema: {type: string}}]
    post:
      summary: Completes single sign-on and sets the session cookie
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/SsoResult'}}}}
      responses:
        '204': {description: Done}
        default: {$ref: '#/components/responses/Error'}
  /api/proxy:
    get:
      summary: Checks the reverse proxy through which the request arrives
      parameters:
        - {name: page, in: query, required: true, schema: {type: string}, description: The public URL of the console}
        - {name: websocket, in: query, schema: {type: boolean, default: true}, description: False if the client could not open a WebSocket}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/ProxyReport'}}}}
        default: {$ref: '#/components/responses/Error'}
  /stream/state:
    get:
      summary: Sends the cluster state once per second
      responses:
        '200':
          description: OK
          content:
            text/event-stream:
              x-events:
                state: {$ref: '#/components/schemas/State'}
        default: {$ref: '#/components/responses/Error'}
  /stream/records:
    get:
      summary: Sends the records of a topic as they arrive
      parameters:
        - {name: topic, in: query, required: true, schema: {type: string}}
        - {name: from, in: query, schema: {$ref: '#/components/schemas/Position'}, description: The default is `latest`}
        - {name: after, in: query, schema: {type: string}, description: 'Resumes after the message with this id, like `Last-Event-ID`'}
        - {name: until, in: query, schema: {enum: [end]}, description: Ends the stream at the current end of the topic}
        - {name: limit, in: query, schema: {type: integer}, description: Ends the stream after this number of records}
        - name: per_second
          in: query
          schema: {type: integer}
          description: Sends at most this number of records per second, the newest last
        - {name: isolation, in: query, schema: {enum: [read_committed, read_uncommitted], default: read_committed}}
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/text'
        - $ref: '#/components/parameters/where'
        - $ref: '#/components/parameters/fields'
        - $ref: '#/components/parameters/cut'
      responses: &records
        '200':
          description: OK
          content:
            text/event-stream:
              x-events:
                message: {$ref: '#/components/schemas/Record'}
                skipped: {$ref: '#/components/schemas/Skipped'}
                end: {$ref: '#/components/schemas/StreamEnd'}
        '204': {description: '`Last-Event-ID` is the id of an `end` message'}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: The same as GET, with its query parameters in the body
      requestBody: {$ref: '#/components/requestBodies/Form'}
      responses: *records
  /stream/search:
    get:
      summary: Scans a topic and sends the matching records
      parameters:
        - {name: topic, in: query, required: true, schema: {type: string}}
        - {name: from, in: query, schema: {$ref: '#/components/schemas/Position'}, description: The default is `earliest`}
        - {name: to, in: query, schema: {$ref: '#/components/schemas/Position'}, description: The default is `latest`}
        - {name: order, in: query, schema: {enum: [newest, oldest], default: newest}, description: The records that come first}
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 200}
          description: The maximum number of results
        - {name: behind, in: query, schema: {type: string}, description: Continues an earlier search from this cursor or message id}
        - $ref: '#/components/parameters/partition'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/text'
        - $ref: '#/components/parameters/where'
        - $ref: '#/components/parameters/fields'
        - $ref: '#/components/parameters/cut'
      responses: &search
        '200':
          description: OK
          content:
            text/event-stream:
              x-events:
                message: {$ref: '#/components/schemas/Record'}
                progress: {$ref: '#/components/schemas/SearchProgress'}
                end: {$ref: '#/components/schemas/SearchEnd'}
        '204': {description: '`Last-Event-ID` is the id of an `end` message'}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: The same as GET, with its query parameters in the body
      requestBody: {$ref: '#/components/requestBodies/Form'}
      responses: *search

components:
  securitySchemes:
    basic: {type: http, scheme: basic}
    bearer: {type: http, scheme: bearer}
  responses:
    Error: {description: The request failed, content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}}
  requestBodies:
    Form:
      description: Up to 64 KiB of query parameters, for cursors that are too long for a URL
      content: {application/x-www-form-urlencoded: {schema: {type: object, additionalProperties: {type: string}}}}
  parameters:
    filter: {name: filter, in: query, schema: {type: string}, description: 'Selects names that contain this text, ignoring case'}
    offset: {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}, description: The number of entries to skip}
    limit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 200, default: 50}}
    partition: {name: partition, in: query, schema: {type: integer}, description: Selects one partition}
    key: {name: key, in: query, schema: {type: string}, description: Selects records with this key}
    text:
      name: text
      in: query
      schema: {type: string}
      description: Selects records that contain this text in the key, the value or a header
    where: {name: where, in: query, schema: {type: string}, description: Selects records that match this filter expression; see search.md}
    fields:
      name: fields
      in: query
      schema: {type: string}
      description: Up to 20 JSON fields to extract from each record, such as `status,customer.city`
    cut: {name: cut, in: query, schema: {type: integer}, description: Truncates keys and values to this number of bytes}
  schemas:
    Error:
      type: object
      properties:
        error_code: {type: integer, description: See "Errors" in http-api.md}
        message: {type: string}
    Session:
      type: object
      properties:
        user: {type: [string, 'null'], description: Null if the request has no valid credentials}
        needs_login: {type: boolean, description: The node requires authentication}
        takes_passwords: {type: boolean, description: False if `admin.listen` is not a loopback address and has no TLS}
        single_sign_on: {type: array, items: {type: string}, description: The names of the issuers}
    ProxyReport:
      type: object
      properties:
        address: {type: string, description: The base URL that the node uses for links}
        left_out:
          description: The missing proxy settings
          type: array
          items:
            type: object
            properties:
              what: {type: string}
              effect: {type: string}
              lines: {type: object, additionalProperties: {type: string}, description: The missing directive for each type of proxy}
    Users:
      type: object
      allOf: [{$ref: '#/components/schemas/Page'}]
      properties:
        rights: {type: [string, 'null'], description: 'The value of `kafka.authorization`, or null if the user may not read it'}
        users:
          type: array
          items:
            type: object
            properties:
              name: {type: string}
              administrator: {type: boolean}
              locked: {type: boolean}
              mechanisms: {type: array, items: {type: string}, description: The SASL mechanisms; empty if the user has no password}
              groups: {type: array, items: {type: string}, description: The user groups}
    Denials:
      type: object
      properties:
        refusals:
          description: Up to 2,000 entries, for resources that the caller may describe
          type: array
          items:
            type: object
            properties:
              principal: {type: string}
              host: {type: string}
              operation: {type: string}
              resource_type: {type: string}
              resource_name: {type: string}
              refused: {type: boolean, description: False if ACLs are only observed}
              list_only: {type: boolean, description: The denial only omitted the resource from a response}
              times: {type: integer}
              last_ms: {type: integer, description: The time of the last denial}
        dropped: {type: integer, description: The number of entries that did not fit}
        silent_nodes: {type: array, items: {type: integer}, description: The nodes that did not respond}
    Quota:
      type: object
      properties:
        entity:
          description: Has `user`, `client-id`, both, or `ip`. Null selects the default quota
          type: object
          properties:
            user: {type: [string, 'null']}
            client-id: {type: [string, 'null']}
            ip: {type: [string, 'null']}
        values:
          description: The limit for each quota type, such as `producer_byte_rate`
          type: object
          additionalProperties: {type: number}
    Quotas:
      type: object
      allOf: [{$ref: '#/components/schemas/Page'}]
      properties:
        quotas: {type: array, items: {$ref: '#/components/schemas/Quota'}}
        keys:
          description: The quota types
          type: array
          items:
            type: object
            properties:
              name: {type: string}
              unit: {type: string}
              explanation: {type: string}
              for_ip: {type: boolean, description: The type applies to IP addresses instead of users and client ids}
    Page:
      type: object
      properties:
        total: {type: integer, description: The number of all entries}
        found: {type: integer, description: The number of entries that match `filter`}
    State:
      type: object
      properties:
        at: {type: integer}
        hidden: {type: boolean, description: Present if the user lacks Describe on the cluster. The response then has no cluster data}
        level: {$ref: '#/components/schemas/Level'}
        sentence: {type: string, description: A summary that names the first problem}
        trouble: {type: array, items: {type: string}, description: All problems}
        notes: {type: array, items: {type: string}, description: Notices that do not indicate a failure}
        may_be_stopped: {type: array, items: {type: integer}, description: The nodes that are safe to stop now. Stop only one of them}
        cluster_id: {type: string}
        node: {type: integer, description: The node that sent this response}
        kafka: {type: string, description: The Kafka address of that node}
        may_change: {type: boolean, description: That node allows changes over HTTP}
        nodes: {type: array, items: {$ref: '#/components/schemas/Node'}}
        groups:
          description: The Raft groups
          type: array
          items:
            type: object
            properties:
              group: {type: integer}
              leader: {type: [integer, 'null']}
              term: {type: integer}
              elected_ms: {type: [integer, 'null'], description: The time since the election}
              voters: {type: array, items: {type: integer}}
              nodes: {type: array, items: {type: integer}, description: 'The placement, with the preferred leader first'}
              partitions: {type: [integer, 'null']}
              bytes: {type: [integer, 'null']}
        balance:
          description: The output of `esctl balance`. The fields are null or empty without a controller
          type: object
          properties:
            replication_factor: {type: [integer, 'null']}
            state: {enum: ['off', paused, balanced, working, blocked, null]}
            activity: {type: [string, 'null']}
            obstacles: {type: array, items: {type: string}}
            moves:
              description: The Raft groups that are moving or splitting
              type: array
              items:
                type: object
                properties:
                  raft_group: {type: integer}
                  former_nodes: {type: array, items: {type: integer}}
                  nodes: {type: array, items: {type: integer}}
                  splitting_from: {type: [integer, 'null']}
                  reason: {type: string}
                  bytes: {type: [integer, 'null']}
                  copied_percent: {type: [integer, 'null']}
                  remaining_ms: {type: [integer, 'null']}
        topics: {type: [integer, 'null']}
        partitions: {type: integer}
        internal_topics: {type: [integer, 'null'], description: The part of `topics` whose names begin with `__`}
        internal_partitions: {type: [integer, 'null']}
        events: {type: integer, description: 'The sum of the high watermarks of all partitions, or -1'}
        events_per_second: {type: number}
        p99_ms: {type: [number, 'null'], description: The 99th percentile of produce latency on this node over the last ten seconds}
        load: {$ref: '#/components/schemas/Load'}
        log:
          description: The state changes since clients began to request the state
          type: array
          items:
            type: object
            properties:
              at: {type: integer}
              text: {type: string}
    Level: {enum: [ok, warn, bad]}
    Node:
      type: object
      properties:
        id: {type: integer}
        address: {type: string, description: The Kafka address}
        peer_address: {type: [string, 'null']}
        console_url:
          description: >-
            Ignores proxies. Null if the node is down, or its console is disabled or on another machine's loopback address
          type: [string, 'null']
        rack: {type: [string, 'null']}
        answers: {type: boolean, description: The node is up}
        leaving: {type: boolean, description: The node is being removed}
        version: {type: string}
        uptime_ms: {type: integer}
        cores: {type: integer, description: The number of data cores}
        cpus: {type: [number, 'null']}
        memory_limit_bytes: {type: [integer, 'null']}
        disk:
          description: The file system of `data_dir`
          type: [object, 'null']
          properties:
            total_bytes: {type: integer}
            free_bytes: {type: integer}
        disks:
          type: array
          items:
            type: object
            properties:
              directory: {type: string}
              total_bytes: {type: integer}
              free_bytes: {type: integer}
        leads: {type: integer, description: The number of Raft groups that the node leads}
        behind_entries: {type: [integer, 'null'], description: The node's highest replication lag in Raft entries}
        load: {$ref: '#/components/schemas/Load'}
    NodeDetails:
      description: '`data_cores`, `settings` and `clients` are null if the node is down'
      type: object
      allOf: [{$ref: '#/components/schemas/Node'}]
      properties:
        data_cores:
          type: [array, 'null']
          items:
            type: object
            properties:
              core: {type: integer}
              cpu: {type: [integer, 'null'], description: Null unless the core is pinned}
              numa_node: {type: [integer, 'null'], description: Null unless the core is pinned}
              cpu_percent: {type: [number, 'null']}
              spins: {type: boolean, description: The core also uses its CPU while it is idle}
              connections: {type: [integer, 'null']}
              raft_groups:
                type: array
                items:
                  type: object
                  properties:
                    group: {type: integer}
                    role: {enum: [leader, follower, learner]}
                    leader: {type: [integer, 'null']}
                    term: {type: integer}
                    partitions: {type: integer}
        settings:
          description: Requires DescribeConfigs on the cluster
          type: [array, 'null']
          items:
            type: object
            properties:
              name: {type: string}
              value: {type: [string, 'null']}
              default: {type: [string, 'null']}
              source: {enum: [default, file, cluster, node], description: '`file` includes the profile and the command line'}
              changed: {type: boolean, description: True unless `source` is `default`}
              secret: {type: boolean, description: The values are hidden}
              dynamic: {type: boolean}
              explanation: {type: string}
        clients:
          description: Up to 1,000 connected Kafka clients. Requires Alter on the cluster
          type: [array, 'null']
          items:
            type: object
            properties:
              host: {type: string}
              principal: {type: string}
              client_id: {type: string}
              software_name: {type: string}
              software_version: {type: string}
              connections: {type: integer}
              idle_ms: {type: integer}
        clients_dropped: {type: integer, description: The number of clients that did not fit}
        denied: {type: array, items: {type: string}, description: The names of the lists that are null for lack of permission}
    Load:
      description: The latest value of each series of NodeSeries, measured every 5 seconds
      type: object
      properties:
        events_per_second: {type: [number, 'null']}
        bytes_in_per_second: {type: [number, 'null']}
        bytes_out_per_second: {type: [number, 'null']}
        p50_ms: {type: [number, 'null']}
        p99_ms: {type: [number, 'null']}
        cpu_percent: {type: [number, 'null']}
        memory_bytes: {type: [number, 'null']}
        connections: {type: [number, 'null']}
        disk_bytes: {type: [number, 'null']}
        disk_used_bytes: {type: [number, 'null']}
        disk_free_bytes: {type: [number, 'null']}
        behind_ms: {type: [number, 'null']}
    History:
      type: object
      properties:
        begin: {type: integer, description: The start time of the first step}
        step_ms: {type: integer}
        points: {type: integer, description: The length of each series}
        series:
          description: A consumer group has only the lag series, and a topic has only `events_per_second` and `bytes`
          type: object
          allOf: [{$ref: '#/components/schemas/NodeSeries'}, {$ref: '#/components/schemas/LagSeries'}]
          properties:
            bytes: {$ref: '#/components/schemas/Series', description: The size of one replica of the topic (highest)}
        nodes:
          description: Absent with `group` or `topic`
          type: array
          items:
            type: object
            properties:
              id: {type: integer}
              series: {$ref: '#/components/schemas/NodeSeries'}
        groups:
          description: Present with `top_groups`
          type: array
          items:
            type: object
            properties:
              group: {type: string}
              series: {$ref: '#/components/schemas/LagSeries'}
        marks:
          description: Leader elections, node failures and recoveries
          type: array
          items:
            type: object
            properties:
              at: {type: integer}
              kind: {enum: [election, lost, back]}
              node: {type: [integer, 'null']}
              before: {type: [integer, 'null'], description: The previous leader}
              group: {type: [integer, 'null'], description: The Raft group}
              text: {type: string}
    Series: {type: array, items: {type: [number, 'null']}, description: Value i covers `step_ms` from `begin + i * step_ms`}
    NodeSeries:
      description: The parentheses state how values are combined within a step, and then across the nodes of the cluster
      type: object
      properties:
        events_per_second: {$ref: '#/components/schemas/Series', description: 'Records from producers (mean, sum)'}
        bytes_in_per_second: {$ref: '#/components/schemas/Series', description: 'Bytes from producers (mean, sum)'}
        bytes_out_per_second: {$ref: '#/components/schemas/Series', description: 'Bytes to consumers (mean, sum)'}
        p50_ms: {$ref: '#/components/schemas/Series', description: 'Produce latency over 5 seconds; null without requests (mean, highest)'}
        p99_ms:
          description: Produce latency over 5 seconds; null without requests (highest, highest)
          $ref: '#/components/schemas/Series'
        cpu_percent: {$ref: '#/components/schemas/Series', description: 'CPU time of the process; 100 is one CPU (mean, sum)'}
        memory_bytes: {$ref: '#/components/schemas/Series', description: 'Resident memory (highest, sum)'}
        connections:
          description: Kafka connections, including those of the nodes' HTTP services (highest, sum)
          $ref: '#/components/schemas/Series'
        disk_bytes: {$ref: '#/components/schemas/Series', description: 'The size of the file system of `data_dir` (highest, lowest)'}
        disk_used_bytes: {$ref: '#/components/schemas/Series', description: 'Its used space (highest, highest)'}
        disk_free_bytes: {$ref: '#/components/schemas/Series', description: 'Its free space (lowest, lowest)'}
        behind_ms: {$ref: '#/components/schemas/Series', description: 'Replication lag (highest, highest)'}
    LagSeries:
      description: The highest consumer lag within a step
      type: object
      properties:
        lag_events: {$ref: '#/components/schemas/Series', description: 'For the cluster, the sum over all consumer groups'}
        lag_ms: {$ref: '#/components/schemas/Series', description: 'For the cluster, the highest of all consumer groups'}
    Problems:
      type: object
      properties:
        at: {type: integer}
        items:
          description: Up to 100 of each kind, sorted by kind, level and lag
          type: array
          items: {$ref: '#/components/schemas/Problem'}
        summaries:
          description: One entry for each kind with several items, except `cluster`
          type: array
          items:
            type: object
            properties:
              kind: {type: string}
              level: {$ref: '#/components/schemas/Level'}
              count: {type: integer, description: Includes the items beyond 100}
              sentence: {type: string}
        muted:
          description: The `group_unread` problems of muted consumer groups, which `items` omits
          type: array
          items: {$ref: '#/components/schemas/Problem'}
        muted_count: {type: integer}
    Problem:
      type: object
      properties:
        kind:
          description: >-
            In order of urgency: `cluster` (a node or Raft group is unhealthy), `disk_fills`, `follower_slow`, `latency_budget`
            (exceeded in the last hour), `transaction_open` (for five minutes), `group_blocked` (by one transaction for 30
            seconds), `group_falls_behind` (growing lag), `partitions_unread` (unassigned partitions), `group_unread` (lag and no
            members)
          type: string
        level: {$ref: '#/components/schemas/Level'}
        sentence: {type: string}
        next: {type: string, description: The suggested action}
        commands:
          description: The arguments of `esctl` commands, which only inspect the cluster
          type: array
          items: {type: array, items: {type: string}}
        node: {type: integer, description: 'For a disk, a follower or a node''s latency budget'}
        topic: {type: string, description: For a transaction or a topic's latency budget}
        transactional_id: {type: string}
        group: {type: string, description: The consumer group}
        lag_events: {type: integer}
        topics:
          description: Up to 10 topics on which the consumer group lags
          type: array
          items:
            type: object
            properties:
              topic: {type: string}
              lag_events: {type: integer}
              lag_ms: {type: [integer, 'null']}
              unread: {type: array, items: {type: integer}, description: Up to 20 unassigned partitions}
              unread_partitions: {type: integer, description: The number of unassigned partitions}
    SlowRequests:
      description: slow-requests.md explains the stages and events
      type: object
      properties:
        from_ms: {type: integer}
        to_ms: {type: [integer, 'null']}
        causes:
          description: For each API, most frequent first
          type: array
          items:
            type: object
            properties:
              api: {enum: [produce, fetch]}
              stage: {type: string}
              node: {type: integer, description: The node that the stage refers to}
              requests: {type: integer}
              total: {type: integer, description: The number of all slow requests of the API}
              during: {type: [string, 'null'], description: Concurrent background work}
              sentence: {type: string}
              advice: {type: string}
        requests:
          description: The timelines, slowest first
          type: array
          items:
            type: object
            properties:
              api: {enum: [produce, fetch]}
              start_us: {type: integer}
              before_us:
                description: The duration of the upload, or of a fetch's wait for records, which precedes `start_us`
                type: integer
              latency_us: {type: integer}
              threshold_us: {type: integer, description: The latency above which a request counts as slow}
              weight:
                description: The number of slow requests that the timeline stands for; 0 if it was only the slowest of its second
                type: integer
              node: {type: integer, description: The node that served the request}
              core: {type: integer}
              raft_group: {type: [integer, 'null']}
              bytes: {type: integer}
              topics: {type: array, items: {type: string}, description: Omits hidden and deleted topics}
              stage: {type: string, description: The stage that caused the delay}
              stage_node: {type: integer, description: The node that the stage refers to}
              during: {type: [string, 'null'], description: Concurrent background work}
              text: {type: string, description: The cause in words}
              spans:
                description: The stages in order. Their durations add up to the latency
                type: array
                items:
                  type: object
                  properties:
                    stage: {type: string}
                    node: {type: integer}
                    duration_us: {type: integer}
                    text: {type: string}
              events:
                description: Concurrent events
                type: array
                items:
                  type: object
                  properties:
                    event: {type: string}
                    begin_us: {type: integer, description: Relative to `start_us`}
                    end_us: {type: integer, description: Relative to `start_us`}
                    active_us: {type: integer, description: The part of that time in which the event was active}
                    text: {type: string}
        nodes:
          description: The nodes that reported
          type: array
          items:
            type: object
            properties:
              node: {type: integer}
              recorded_since_ms: {type: integer, description: The time at which the node's recording begins}
        missing: {type: array, items: {$ref: '#/components/schemas/MissingNode'}}
    MissingNode:
      description: A node that did not report
      type: object
      properties:
        node: {type: integer}
        reason: {type: string}
    LatencyBudgets:
      type: object
      properties:
        budgets:
          description: A topic's counts are the sum over the nodes that reported
          type: array
          items:
            type: object
            properties:
              node: {type: [integer, 'null'], description: Null for the budget of a topic}
              topic: {type: [string, 'null'], description: Null for the budget of a node}
              budget_us: {type: integer}
              hour: {$ref: '#/components/schemas/BudgetWindow'}
              day: {$ref: '#/components/schemas/BudgetWindow'}
        missing: {type: array, items: {$ref: '#/components/schemas/MissingNode'}}
    BudgetWindow:
      type: object
      properties:
        requests: {type: integer}
        over: {type: integer, description: The number of requests that exceeded the budget}
        holds: {type: boolean, description: At most 1% of the requests exceeded the budget}
    Mirrors:
      type: object
      properties:
        at: {type: integer}
        mirrors: {type: array, items: {$ref: '#/components/schemas/Mirror'}}
    MirrorProgress:
      description: The lag and `missed` are null unless the mirror is following and a node reports on its partitions
      type: object
      properties:
        name: {type: string}
        partitions: {type: integer, description: 'For a mirror, the partitions of its following topics'}
        lag_records: {type: [integer, 'null'], description: The total lag. It does not grow while the source is unreachable}
        lag_ms: {type: [integer, 'null'], description: The longest time since a partition was known to have all records of the source}
        missed: {type: [integer, 'null'], description: The number of offsets that the source deleted before the mirror copied them}
    Mirror:
      type: object
      allOf: [{$ref: '#/components/schemas/MirrorProgress'}]
      properties:
        state: {enum: [not_started, following, paused, promoted]}
        source: {type: string, description: The addresses of the source}
        source_cluster_id: {type: string}
        following_topics: {type: integer}
        promoted_topics: {type: integer}
        complete_at_ms: {type: [integer, 'null'], description: The time at which the last finished round began}
        counts:
          description: The last six fields are the full lengths of the lists in MirrorDetails
          type: object
          properties:
            stopped_partitions: {type: integer}
            retrying_partitions: {type: integer}
            unreported_partitions: {type: integer}
            source_errors: {type: integer}
            unreachable_nodes: {type: integer}
            not_copied: {type: integer}
            security_problems: {type: integer}
            written_topics: {type: integer}
            setting_notes: {type: integer}
    MirrorDetails:
      description: Each list except `topics` has at most 100 entries
      type: object
      allOf: [{$ref: '#/components/schemas/Mirror'}]
      properties:
        at: {type: integer}
        found: {type: integer, description: The number of topics that match `filter`}
        topics:
          type: array
          items:
            type: object
            allOf: [{$ref: '#/components/schemas/MirrorProgress'}]
            properties:
              state: {enum: [promoted, paused, following, unreported, retrying, stopped], description: '`sort` uses this order'}
        round_held_by: {type: string, description: 'The reason why the current round has not finished, or an empty string'}
        problems:
          description: One entry for each message of failing partitions
          type: array
          items:
            type: object
            properties:
              message: {type: string}
              stopped: {type: boolean, description: False if the mirror retries}
              partition_count: {type: integer}
              topic_count: {type: integer}
              topics: {type: array, items: {type: string}, description: Up to 10}
        source_errors:
          description: The nodes that cannot reach the source
          type: array
          items:
            type: object
            properties:
              node: {type: integer}
              message: {type: string}
        unreachable_nodes: {type: array, items: {type: integer}, description: The nodes that did not report}
        not_copied:
          description: The topics and consumer groups that need an operator
          type: array
          items:
            type: object
            properties:
              kind: {enum: [topic, group]}
              name: {type: string}
              reason: {type: string}
        security_problems: {type: array, items: {type: string}, description: 'The ACLs, quotas and users that cannot be copied'}
        written_topics:
          description: The promoted topics for which the source has records that this cluster lacks
          type: array
          items: {type: string}
        setting_notes:
          description: The topic settings, ACLs, quotas and users that were changed or skipped
          type: array
          items: {type: string}
    TopicFigures:
      type: object
      properties:
        name: {type: string}
        internal: {type: boolean, description: The name begins with `__`}
        events: {type: integer, description: The number of retained offsets}
        records:
          description: >-
            `events` without the abort markers of the last measurement. It includes aborted records, and is an upper bound for a
            compacted topic
          type: integer
        end: {type: integer, description: The sum of the end offsets}
        bytes: {type: [integer, 'null'], description: The size of one replica}
        events_per_second: {type: [number, 'null']}
        bytes_per_day:
          description: >-
            The estimated growth, refreshed at most once a minute: the number of records with a timestamp in the last 24 hours,
            multiplied by the average record size. If the records cover less than a day, the lowest rate of the last three
            20-minute periods fills the rest
          type: [integer, 'null']
        growth_partial: {type: boolean, description: 'No record is an hour old, so `bytes_per_day` may be only the amount received so far'}
    Topics:
      type: object
      allOf: [{$ref: '#/components/schemas/Page'}]
      properties:
        at: {type: integer}
        partitions: {type: integer}
        internal_topics: {type: integer}
        topics:
          type: array
          items:
            type: object
            allOf: [{$ref: '#/components/schemas/TopicFigures'}]
            properties:
              partitions: {type: integer}
              replicas: {type: integer}
              without_leader: {type: integer, description: The number of partitions without a leader}
              behind: {type: integer, description: The number of under-replicated partitions}
    Topic:
      type: object
      allOf: [{$ref: '#/components/schemas/TopicFigures'}]
      properties:
        total: {type: integer, description: The number of partitions}
        known: {type: boolean, description: 'False if a partition''s offsets are unknown, which makes the counts incomplete'}
        own_replication_factor: {type: [integer, 'null'], description: The topic's override. Requires Describe on the cluster}
        newest_ms: {type: [integer, 'null'], description: The timestamp of the newest record}
        compacted: {type: boolean}
        retention:
          description: Requires DescribeConfigs on the topic
          type: [object, 'null']
          properties:
            ms: {type: [integer, 'null'], description: Null without a limit}
            bytes: {type: [integer, 'null'], description: Null without a limit}
            compacted: {type: boolean}
            words: {type: string, description: The retention as text}
        partitions:
          type: array
          items:
            type: object
            properties:
              partition: {type: integer}
              leader: {type: integer, description: '-1 without a leader'}
              replicas: {type: array, items: {type: integer}}
              in_sync: {type: array, items: {type: integer}}
              first: {type: integer, description: 'The log start offset, or -1'}
              end: {type: integer, description: 'The end offset, or -1'}
              bytes: {type: [integer, 'null']}
              raft_group: {type: [integer, 'null'], description: Requires Describe on the cluster}
    TopicSettings:
      type: object
      properties:
        settings:
          description: All settings, by category. Use REST v3 to change them
          type: array
          items:
            type: object
            properties:
              name: {type: string}
              category: {type: string}
              explanation: {type: string}
              has_effect: {type: boolean, description: False if the setting exists only for compatibility with Kafka}
              type: {enum: [integer, number, boolean, text, choice]}
              choices: {type: array, items: {type: string}}
              unit: {enum: [ms, bytes, null]}
              min: {type: [string, 'null']}
              max: {type: [string, 'null']}
              special_values: {type: object, additionalProperties: {type: string}, description: 'The meaning of special values, such as -1'}
              default:
                description: The value without an override in this cluster, or null if the user may not see it
                type: [string, 'null']
              value: {type: string, description: 'Only for an existing topic, as are `source` and `changed`'}
              source: {enum: [topic, default, file, cluster, node]}
              changed: {type: boolean, description: '`source` is `topic`'}
    DeleteRecords:
      type: object
      properties:
        before: {$ref: '#/components/schemas/Position', description: The default is the end}
        partitions: {type: array, items: {type: integer}, description: The default is all partitions}
        execute: {type: boolean, description: 'Unless it is true, the request is a dry run'}
    DeletedRecords:
      type: object
      properties:
        topic: {type: string}
        executed: {type: boolean}
        events: {type: integer, description: The number of deleted offsets}
        partitions:
          type: array
          items:
            type: object
            properties:
              partition: {type: integer}
              first: {type: integer, description: The previous log start offset}
              to: {type: integer, description: The new log start offset}
    TopicCopy:
      type: object
      required: [name]
      properties:
        name: {type: string, description: The name of the new topic}
        partitions: {type: integer, description: Overrides the partition count}
        settings:
          description: Overrides these settings. The response also has the copied ones
          type: object
          additionalProperties: {type: string}
    ConsumerLag:
      type: object
      properties:
        group: {type: string}
        state: {type: string, description: 'Kafka''s name, such as `Stable` or `Empty`'}
        level: {$ref: '#/components/schemas/Level'}
        muted: {type: boolean}
        lag_events: {type: integer, description: Covers each partition that has a committed offset or is assigned to a member}
        lag_ms: {type: [integer, 'null'], description: The age of the oldest unconsumed record}
        topics: {type: array, items: {type: string}, description: 'In a list of consumer groups, up to 10'}
    ConsumerGroups:
      type: object
      allOf: [{$ref: '#/components/schemas/Page'}]
      properties:
        groups:
          description: '`level`, `muted`, the lag and `topics` are absent if the lag is unknown or hidden'
          type: array
          items:
            type: object
            allOf: [{$ref: '#/components/schemas/ConsumerLag'}]
            properties:
              coordinator: {type: integer}
              members: {type: [integer, 'null']}
    ConsumerGroup:
      type: object
      allOf: [{$ref: '#/components/schemas/ConsumerLag'}]
      properties:
        sentence: {type: string, description: The reason for `level`; empty if the consumer group is healthy}
        assignor: {type: string}
        blocked_by:
          description: The open transaction at the committed offset
          type: [object, 'null']
          properties:
            topic: {type: string}
            partition: {type: integer}
            offset: {type: integer}
            transactional_id: {type: [string, 'null'], description: 'Requires Describe on the id, as does `open_ms`'}
            open_ms: {type: [integer, 'null']}
        members:
          type: array
          items:
            type: object
            properties:
              id: {type: string}
              instance: {type: [string, 'null'], description: The `group.instance.id`}
              client_id: {type: string}
              host: {type: string}
              partitions: {type: integer}
        committed: {type: integer, description: The sum of the committed offsets}
        total: {type: integer, description: The number of partitions}
        partitions:
          type: array
          items:
            type: object
            properties:
              topic: {type: string}
              partition: {type: integer}
              committed: {type: [integer, 'null'], description: Null before the first commit. The lag then counts from the log start offset}
              end: {type: [integer, 'null']}
              lag_events: {type: [integer, 'null']}
              lag_ms: {type: [integer, 'null']}
              member: {type: [string, 'null']}
    ResetOffsets:
      type: object
      required: [topic, to]
      properties:
        topic: {type: string}
        to: {$ref: '#/components/schemas/Position'}
        partitions: {type: array, items: {type: integer}, description: The default is all partitions}
        execute: {type: boolean, description: 'Unless it is true, the request is a dry run'}
    NewOffsets:
      type: object
      properties:
        group: {type: string}
        topic: {type: string}
        executed: {type: boolean}
        partitions:
          type: array
          items:
            type: object
            properties:
              partition: {type: integer}
              from: {type: [integer, 'null']}
              to: {type: integer}
    Transaction:
      description: The id and the times are null without Describe on the id
      type: object
      properties:
        transactional_id: {type: [string, 'null']}
        producer_id: {type: integer}
        producer_epoch: {type: integer}
        open_ms: {type: [integer, 'null']}
        timeout_ms: {type: [integer, 'null']}
    Transactions:
      type: object
      allOf: [{$ref: '#/components/schemas/Page'}]
      properties:
        complete: {type: boolean, description: False if a coordinator is unavailable}
        transactions:
          type: array
          items:
            type: object
            allOf: [{$ref: '#/components/schemas/Transaction'}]
            properties:
              state: {type: string}
              started_ms: {type: [integer, 'null']}
              topic_count: {type: integer}
              topics:
                description: Up to 20
                type: array
                items:
                  type: object
                  properties:
                    topic: {type: string}
                    partitions: {type: array, items: {type: integer}}
    TopicTransactions:
      type: object
      properties:
        found: {type: integer}
        complete: {type: boolean, description: False if a partition leader does not respond}
        open:
          description: One entry for each transaction and partition
          type: array
          items:
            type: object
            allOf: [{$ref: '#/components/schemas/Transaction'}]
            properties:
              partition: {type: integer}
              first_offset: {type: integer}
    Position: {type: string, description: 'A position such as `earliest`, `1200` or `2h`; see "Positions and cursors" in http-api.md'}
    Record:
      type: object
      properties:
        partition: {type: integer}
        offset: {type: integer}
        timestamp: {type: integer}
        key: {$ref: '#/components/schemas/Data'}
        value: {$ref: '#/components/schemas/Data'}
        headers:
          type: array
          items:
            type: object
            properties:
              name: {type: string}
              value: {$ref: '#/components/schemas/Data'}
        size: {type: integer, description: 'The total size of the key, the value and the headers'}
        transaction:
          description: Absent if the record is committed or not transactional; see "Transactions" in http-api.md
          enum: [aborted, undecided, unknown]
        fields: {type: array, items: {}, description: The values of the fields that the parameter `fields` names}
    Data:
      type: [object, 'null']
      properties:
        text: {type: string, description: Present if the data is printable text}
        base64: {type: string, description: Present otherwise}
        size: {type: integer, description: The length before `cut`}
        decoded:
          description: Present if the node converted the data; see search.md
          type: object
          properties:
            format: {enum: [text, utf16, json, msgpack, cbor, protobuf, avro, number32, number64, binary]}
            text: {type: string}
            compression: {enum: [gzip]}
            schema_id: {type: integer, description: The id from Confluent's wire format}
            partial:
              description: The reason why `text` represents only a part of the data
              enum: [strings_only, field_numbers, too_large, damaged]
            truncated: {type: boolean, description: '`text` ends at `cut` or, in a live stream, at 16 times the raw size'}
    SearchReport:
      description: >-
        Explains why scanned records may not have matched. A page or a live stream has it only with `key`, `text` or `where`
      type: object
      properties:
        filter_error: {type: string, description: Present if nothing matched and the node did not understand a part of the filter}
        missing_fields: {type: array, items: {type: string}, description: The filter's fields and headers that occurred in no record}
        partly_decoded: {type: integer, description: The number of records in which the search examined partly decoded data}
        undecoded:
          description: The number of other records whose value has an unknown format, or whose batch could not be decompressed
          type: integer
        hints: {type: array, items: {type: string}, description: Sentences about probable mistakes}
    RecordPage:
      type: object
      allOf: [{$ref: '#/components/schemas/SearchReport'}]
      properties:
        events: {type: array, items: {$ref: '#/components/schemas/Record'}, description: 'The records, newest first'}
        searched: {type: integer, description: The number of scanned records}
        before: {type: [string, 'null'], description: 'The cursor for older records, or null if there are none'}
        after: {type: string, description: The cursor for newer records}
        older: {type: integer, description: The number of offsets that precede the page}
        newer: {type: integer, description: The number of offsets that follow the page}
    Skipped:
      type: object
      properties:
        events: {type: integer, description: The number of records that `per_second` omitted}
    StreamEnd:
      type: object
      allOf: [{$ref: '#/components/schemas/SearchReport'}]
      properties:
        reason: {type: string}
    SearchTotals:
      type: object
      properties:
        searched: {type: integer, description: The number of scanned records}
        bytes: {type: integer, description: The size of the scanned records}
        hits: {type: integer}
    SearchProgress:
      description: Sent twice per second
      type: object
      allOf: [{$ref: '#/components/schemas/SearchTotals'}]
      properties:
        share: {type: number, description: The completed fraction}
        reached: {type: [integer, 'null'], description: The timestamp of the current record}
        left_ms: {type: [integer, 'null'], description: The estimated remaining time}
    SearchEnd:
      type: object
      allOf: [{$ref: '#/components/schemas/StreamEnd'}, {$ref: '#/components/schemas/SearchTotals'}]
      properties:
        behind: {type: [string, 'null'], description: 'The cursor that continues the search, or null if the scan is complete'}
    Login:
      type: object
      required: [user, password]
      properties:
        user: {type: string}
        password: {type: string}
    SsoRequest:
      type: object
      required: [page]
      properties:
        page: {type: string, description: 'The URL of the console, ending with a slash'}
    SsoRedirect:
      type: object
      properties:
        url: {type: string, description: The issuer's login page}
    SsoResult:
      description: The parameters with which the issuer redirected the browser
      type: object
      allOf: [{$ref: '#/components/schemas/SsoRequest'}]
      properties:
        state: {type: string}
        code: {type: string}
        error: {type: string}
        error_description: {type: string}
    Lock:
      type: object
      required: [locked]
      properties:
        locked: {type: boolean}
    Mute:
      type: object
      required: [muted]
      properties:
        muted: {type: boolean}
    Abort:
      type: object
      required: [transactional_id]
      properties:
        transactional_id: {type: string}
        started_ms: {type: integer, description: 'If it is set, only a transaction that began at this time is aborted'}
