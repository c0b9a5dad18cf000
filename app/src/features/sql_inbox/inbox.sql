-- The objects of an inbox. `$schema` stands for the quoted name of its schema.

CREATE TABLE $schema.inbox (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    -- A restore can use an ID again, so a message is identified by its ID and this time.
    sent_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    -- It is '-infinity' without a delay, so that the order of such messages depends on no clock.
    due_at timestamptz NOT NULL,
    lane smallint NOT NULL,
    entity_type text NOT NULL,
    key text NOT NULL,
    command text NOT NULL,
    arguments text NOT NULL,
    sent_by name NOT NULL DEFAULT session_user,
    -- These are set while the message waits for a node of another release.
    error text,
    retry_at timestamptz
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 10000);
CREATE INDEX inbox_order ON $schema.inbox (lane, due_at, id);
CREATE INDEX inbox_waiting ON $schema.inbox (key, entity_type) WHERE retry_at IS NOT NULL;

CREATE TABLE $schema.inbox_dead (
    id bigint NOT NULL,
    sent_at timestamptz NOT NULL,
    entity_type text NOT NULL,
    key text NOT NULL,
    command text NOT NULL,
    arguments jsonb NOT NULL,
    sent_by name NOT NULL,
    error text NOT NULL,
    PRIMARY KEY (id, sent_at)
);

-- The rows of all receipts up to `receipt` have been deleted from `inbox`.
CREATE TABLE $schema.inbox_lane (
    lane smallint PRIMARY KEY,
    app text NOT NULL,
    receipt bigint NOT NULL
);

-- What each process of the app exposes. `arguments` is null if their names are unknown.
CREATE TABLE $schema.inbox_command (
    entity_type text NOT NULL,
    command text NOT NULL,
    process bigint NOT NULL,
    arguments text[],
    expires_at timestamptz NOT NULL,
    PRIMARY KEY (entity_type, command, process)
);

CREATE FUNCTION $schema.send(
    entity_type text, key text, command text, arguments jsonb DEFAULT '{}', at timestamptz DEFAULT NULL
) RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $body$
DECLARE
    content text := send.arguments;
    given text[] := '{}';
    is_known boolean;
    is_delayed boolean := coalesce(send.at > clock_timestamp(), false);
    own_lane smallint := hashtext(send.key COLLATE "C") & 15;
    new_id bigint;
BEGIN
    IF num_nulls(send.entity_type, send.key, send.command, content) > 0 OR send.at = 'infinity' THEN
        RAISE invalid_parameter_value USING
            MESSAGE = 'failed to send a message: only its time can be null, and it must be finite';
    END IF;
    IF octet_length(content) > 1048576 OR octet_length(send.entity_type || send.key) > 1023 THEN
        RAISE program_limit_exceeded USING MESSAGE = 'failed to send a message: the arguments '
            'can have 1048576 bytes, and the entity type and the key 1023 bytes together';
    END IF;
    IF jsonb_typeof(send.arguments) = 'object' THEN
        given := ARRAY(SELECT jsonb_object_keys(send.arguments - '$cbor'));
    END IF;
    SELECT bool_or(exposed.arguments IS NULL OR given <@ exposed.arguments) INTO is_known
    FROM $schema.inbox_command AS exposed
    WHERE exposed.entity_type = send.entity_type AND exposed.command = send.command;
    IF is_known IS NULL THEN
        RAISE undefined_object USING MESSAGE = format(
            'failed to send a message: the app does not expose the command %L of %L',
            send.command, send.entity_type);
    ELSIF NOT is_known THEN
        RAISE invalid_parameter_value USING MESSAGE = format(
            'failed to send a message: the command %L of %L lacks one of the arguments %s',
            send.command, send.entity_type, given);
    END IF;
    INSERT INTO $schema.inbox (due_at, lane, entity_type, key, command, arguments)
    VALUES (CASE WHEN is_delayed THEN send.at ELSE '-infinity' END, own_lane,
        send.entity_type, send.key, send.command, content)
    RETURNING id INTO new_id;
    IF current_setting('treewarden.notify', true) IS DISTINCT FROM 'off' THEN
        PERFORM pg_notify('$schema', CASE WHEN is_delayed THEN 'later' ELSE own_lane::text END);
    END IF;
    RETURN new_id;
END
$body$;

-- Using the schema only allows a role to name its objects.
REVOKE ALL ON FUNCTION $schema.send FROM PUBLIC;
GRANT USAGE ON SCHEMA $schema TO PUBLIC;
