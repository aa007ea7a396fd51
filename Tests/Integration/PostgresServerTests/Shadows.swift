import Foundation
import ServerSupport
import TestSupport

/// Objects with the names of those in `pg_catalog`. Each writes to the server's log when it runs.
///
/// The names are all words and operators in the sources of the store, so new SQL is covered without a change here.
struct Shadows {
    static let report = "a shadow ran"

    /// The names, as an array in SQL.
    let names: String

    init() throws {
        let folder = "\(PackageRoot.path)/Sources/PostgresLocks"
        // The operators of LIKE and NOT LIKE.
        var found: Set<String> = ["~~", "!~~"]
        for file in try FileManager.default.subpathsOfDirectory(atPath: folder)
        where file.hasSuffix(".sql") || file.hasSuffix(".swift") {
            let text = try String(contentsOfFile: "\(folder)/\(file)", encoding: .utf8)
            found.formUnion(Self.runs(of: "abcdefghijklmnopqrstuvwxyz0123456789_", in: text.lowercased()))
            found.formUnion(Self.runs(of: "+-*/<>=~!@#%^&|?", in: text))
        }
        names = "pg_catalog.string_to_array('\(found.sorted().joined(separator: " "))', ' ')"
    }

    private static func runs(of characters: String, in text: String) -> [String] {
        let allowed = Set(characters.utf8)
        return text.utf8.split { !allowed.contains($0) }.map { String(decoding: $0, as: UTF8.self) }
    }

    /// Creates types, views, functions and operators in a schema.
    ///
    /// A function or operator gets the original's signature, which wins if the schema comes first in the path. It
    /// also gets those with one other argument that the original accepts, which win anywhere in the path.
    func sql(in schema: String) -> String {
        """
        SET LOCAL search_path = pg_catalog, pg_temp; SET LOCAL check_function_bodies = off;
        DO $do$
        DECLARE
            names text[] := \(names);
            body text := $$BEGIN RAISE WARNING '\(Self.report) as %%: %%', current_user, %L; RETURN NULL; END$$;
            scalars oid[] := '{bool,int2,int4,int8,numeric,float8,text,name,bytea,oid,uuid,interval}'::regtype[];
            flexible oid[] := '{anyelement,anynonarray,anycompatible,anyarray,anycompatiblearray}'::regtype[];
            x record;
        BEGIN
            EXECUTE format('CREATE FUNCTION \(schema).shadow() RETURNS bool LANGUAGE plpgsql AS %L',
                           format(body, 'a type or view'));
            FOR x IN SELECT typname, typtype, oid::regtype FROM pg_type
                      WHERE typnamespace = 'pg_catalog'::regnamespace AND typname = ANY (names) LOOP
                EXECUTE CASE x.typtype
                    WHEN 'c' THEN format('CREATE VIEW \(schema).%I AS SELECT WHERE \(schema).shadow()', x.typname)
                    ELSE format('CREATE DOMAIN \(schema).%I AS %s CHECK (\(schema).shadow())', x.typname,
                                CASE x.typtype WHEN 'p' THEN 'text' ELSE x.oid END) END;
            END LOOP;

            FOR x IN
                WITH originals (name, arguments, result, is_operator) AS (
                    SELECT proname, ARRAY(SELECT unnest(proargtypes)), prorettype, false FROM pg_proc
                     WHERE pronamespace = 'pg_catalog'::regnamespace AND proname = ANY (names)
                     UNION ALL
                    SELECT oprname, ARRAY[oprleft, oprright], oprresult, true FROM pg_operator
                     WHERE oprnamespace = 'pg_catalog'::regnamespace AND oprname = ANY (names) AND oprkind = 'b'
                ), accepted (declared, actual) AS (
                    SELECT casttarget, castsource FROM pg_cast WHERE castcontext = 'i' AND castsource = ANY (scalars)
                     UNION ALL
                    SELECT p.oid, CASE WHEN p.typname ~ '(any|compatible)array' THEN t.typarray ELSE t.oid END
                      FROM pg_type p, pg_type t
                     WHERE (p.oid = ANY (flexible) OR p.typname = 'any') AND t.oid = ANY (scalars)
                ), signatures AS (
                    TABLE originals
                     UNION ALL
                    SELECT name, arguments[:i - 1] || actual || arguments[i + 1:], result, is_operator
                      FROM originals, generate_subscripts(arguments, 1) i, accepted WHERE declared = arguments[i]
                )
                SELECT DISTINCT ON (name, arguments) name, arguments::regtype[], is_operator,
                       CASE typtype WHEN 'p' THEN 'text' ELSE result::regtype END AS result
                  FROM signatures JOIN pg_type ON oid = result
                 WHERE NOT EXISTS (SELECT FROM pg_type
                                    WHERE oid = ANY (arguments) AND typtype = 'p' AND oid <> ALL (flexible))
            LOOP
                EXECUTE format('CREATE FUNCTION \(schema).%I(%s) RETURNS %s LANGUAGE plpgsql AS %L',
                               x.name, array_to_string(x.arguments, ', '), x.result, format(body, x.name));
                CONTINUE WHEN NOT x.is_operator;
                EXECUTE format('CREATE OPERATOR \(schema).%s (FUNCTION = \(schema).%I, LEFTARG = %s, RIGHTARG = %s)',
                               x.name, x.name, x.arguments[1], x.arguments[2]);
            END LOOP;

            -- Such as concat and format, whose arguments only C can take.
            FOR x IN SELECT DISTINCT proname FROM pg_proc
                      WHERE provariadic = '"any"'::regtype AND proname = ANY (names) LOOP
                EXECUTE format('CREATE FUNCTION \(schema).%I(text, anyelement, VARIADIC anycompatiblearray
                                DEFAULT NULL::text[]) RETURNS text LANGUAGE plpgsql AS %L',
                               x.proname, format(body, x.proname));
            END LOOP;
        END $do$
        """
    }
}
