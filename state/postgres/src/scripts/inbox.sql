-- The objects of an SQL inbox. After a change of `send`, raise both numbers of its version.
DO $script$
DECLARE
    is_new_schema boolean := to_regnamespace('$schema') IS NULL;
    -- An overload for other keys would break each GRANT that names only the function. PostgreSQL 12
    -- lacks this type, which takes a literal for text.
    key_type text := coalesce(to_regtype('anycompatible')::text, 'text');
    installed pg_catalog.pg_proc;
    is_open boolean;
    sender record;
BEGIN
$create_schema

-- The restore of an older dump can leave its function beside the current one.
SELECT * INTO installed FROM pg_catalog.pg_proc
WHERE pronamespace = '$schema'::regnamespace AND proname = 'send'
ORDER BY prosrc !~ 'inbox_command', proargtypes[1] = key_type::regtype;
IF installed.prosrc !~ 'inbox_command' OR to_regclass('$schema.inbox') IS NOT NULL AND NOT EXISTS (
    SELECT FROM pg_catalog.pg_attribute WHERE attrelid = to_regclass('$schema.inbox') AND attname = 'lane'
) THEN
    RAISE 'the schema $schema has a table inbox or a function send of another application; '
        'select another schema with SqlInbox::schema';
END IF;

-- A new function is open to all roles, and so is one that was restored without its privileges.
-- A deliberate grant to PUBLIC follows the owner's entry.
is_open := coalesce(installed.proacl[1]::text, '=') LIKE '=%';

IF to_regclass('$schema.inbox') IS NULL THEN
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
        -- These columns are unused. The stored format has them for the index `inbox_waiting`.
        error text,
        retry_at timestamptz
    ) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 10000);
END IF;
IF to_regclass('$schema.inbox_order') IS NULL THEN
    CREATE INDEX inbox_order ON $schema.inbox (lane, due_at, id);
END IF;
IF to_regclass('$schema.inbox_waiting') IS NULL THEN
    CREATE INDEX inbox_waiting ON $schema.inbox (key, entity_type) WHERE retry_at IS NOT NULL;
END IF;

IF to_regclass('$schema.inbox_dead') IS NULL THEN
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
END IF;

-- The rows of all receipts up to `receipt` have been deleted from `inbox`. Lane -1 has the owner.
IF to_regclass('$schema.inbox_lane') IS NULL THEN
    CREATE TABLE $schema.inbox_lane (
        lane smallint PRIMARY KEY,
        app text NOT NULL,
        receipt bigint NOT NULL
    );
END IF;

-- What each process of the app exposes. `arguments` is null if their names are unknown.
IF to_regclass('$schema.inbox_command') IS NULL THEN
    CREATE TABLE $schema.inbox_command (
        entity_type text NOT NULL,
        command text NOT NULL,
        process bigint NOT NULL,
        arguments text[],
        expires_at timestamptz NOT NULL,
        PRIMARY KEY (entity_type, command, process)
    );
END IF;

IF coalesce(substring(installed.prosrc FROM '-- Version ([0-9]+)')::int, 1) < 2 THEN
EXECUTE replace($function$
CREATE OR REPLACE FUNCTION $schema.send(
    entity_type text, key KEY_TYPE, command text, arguments jsonb DEFAULT '{}', at timestamptz DEFAULT NULL
) RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $body$
-- Version 2
DECLARE
    -- A cast could run a function of the caller with the privileges of this one.
    key_text text := CASE pg_typeof(send.key) WHEN 'bpchar'::regtype THEN rtrim(concat(send.key))
        ELSE concat(send.key) END;
    content text := send.arguments;
    given text[] := '{}';
    is_known boolean;
    has_names boolean;
    is_delayed boolean := coalesce(send.at > clock_timestamp(), false);
    own_lane smallint := hashtext(key_text COLLATE "C") & 15;
    mute bigint := hashtextextended('$schema.send', 0);
    new_id bigint;
BEGIN
    IF num_nulls(send.entity_type, send.key, send.command, content) > 0 OR send.at = 'infinity' THEN
        RAISE invalid_parameter_value USING
            MESSAGE = 'failed to send a message: only its time can be null, and it must be finite';
    END IF;
    IF octet_length(content) > 1048576 OR octet_length(send.entity_type || key_text) > 1023 THEN
        RAISE program_limit_exceeded USING MESSAGE = 'failed to send a message: the arguments '
            'can have 1048576 bytes, and the entity type and the key 1023 bytes together';
    END IF;

    IF jsonb_typeof(send.arguments) = 'object' THEN
        given := ARRAY(SELECT jsonb_object_keys(send.arguments - '$cbor'));
    END IF;
    SELECT bool_or(exposed.arguments IS NULL OR given <@ exposed.arguments),
        bool_and(exposed.arguments IS NOT NULL) INTO is_known, has_names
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
    ELSIF has_names AND jsonb_typeof(send.arguments) NOT IN ('object', 'array') THEN
        RAISE invalid_parameter_value USING MESSAGE = format(
            'failed to send a message: the arguments are a JSON %s instead of an object; '
            'check that the client does not encode them twice', jsonb_typeof(send.arguments));
    END IF;

    INSERT INTO $schema.inbox (due_at, lane, entity_type, key, command, arguments)
    VALUES (CASE WHEN is_delayed THEN send.at ELSE '-infinity' END, own_lane,
        send.entity_type, key_text, send.command, content)
    RETURNING id INTO new_id;

    -- Transactions that notify commit one at a time. The app holds this lock while it polls so often
    -- that it needs no notifications.
    IF nullif(current_setting('treewarden.notify', true), '')::boolean IS NOT FALSE THEN
        IF (CASE WHEN pg_try_advisory_lock_shared(mute) THEN pg_advisory_unlock_shared(mute) END) THEN
            PERFORM pg_notify('$schema', CASE WHEN is_delayed THEN 'later' ELSE own_lane::text END);
        END IF;
    END IF;
    RETURN new_id;
END
$body$
$function$, 'KEY_TYPE', key_type);

    -- The function of release 0.1.5 has another signature. Running statements and the user's objects
    -- can refer to it, so it stays under another name, and forwards with its caller's privileges.
    IF installed.proargtypes[1] <> key_type::regtype THEN
        DROP FUNCTION IF EXISTS $schema.send_text(text, text, text, jsonb, timestamptz);
        ALTER FUNCTION $schema.send(text, text, text, jsonb, timestamptz) RENAME TO send_text;
        CREATE OR REPLACE FUNCTION $schema.send_text(
            entity_type text, key text, command text, arguments jsonb DEFAULT '{}', at timestamptz DEFAULT NULL
        ) RETURNS bigint LANGUAGE sql AS 'SELECT $schema.send($1, $2, $3, $4, $5)';

        EXECUTE format('ALTER FUNCTION $schema.send OWNER TO %s', installed.proowner::regrole);
        REVOKE ALL ON FUNCTION $schema.send FROM PUBLIC;
        FOR sender IN SELECT * FROM aclexplode(installed.proacl) LOOP
            EXECUTE format('GRANT EXECUTE ON FUNCTION $schema.send TO %s %s',
                coalesce(nullif(sender.grantee, 0)::regrole::text, 'PUBLIC'),
                CASE WHEN sender.is_grantable THEN 'WITH GRANT OPTION' END);
        END LOOP;
    END IF;
END IF;

IF is_open THEN
    -- For any other role, REVOKE would only warn.
    IF NOT pg_has_role(installed.proowner, 'USAGE') THEN
        RAISE insufficient_privilege USING MESSAGE = 'all roles can call $schema.send';
    END IF;
    REVOKE ALL ON FUNCTION $schema.send FROM PUBLIC;

    -- With USAGE, a sender needs only one grant. It would expose the functions of a user's schema.
    IF (is_new_schema OR '$schema' = '"treewarden"' OR installed.oid IS NOT NULL) AND NOT EXISTS (
        SELECT FROM pg_catalog.pg_depend, pg_identify_object(classid, objid, 0)
        WHERE refobjid = '$schema'::regnamespace AND deptype = 'n'
        AND identity !~ '[.](inbox(_dead|_lane|_command|_id_seq)?$|send(_text)?[(])'
    ) THEN
        GRANT USAGE ON SCHEMA $schema TO PUBLIC;
    END IF;
END IF;
END
$script$;
