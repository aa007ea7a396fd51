// The files of Sources/PostgresLocks/Schema/SQL, as C strings.

#pragma once

extern const unsigned char *const _Nonnull dlock_batch_sql;
extern const unsigned char *const _Nonnull dlock_grace_sql;
extern const unsigned char *const _Nonnull dlock_guard_sql;
extern const unsigned char *const _Nonnull dlock_install_sql;
extern const unsigned char *const _Nonnull dlock_queue_sql;
extern const unsigned char *const _Nonnull dlock_requests_sql;
extern const unsigned char *const _Nonnull dlock_run_sql;
extern const unsigned char *const _Nonnull dlock_status_sql;
extern const unsigned char *const _Nonnull dlock_sweep_sql;
extern const unsigned char *const _Nonnull dlock_tables_1_sql;
extern const unsigned char *const _Nonnull dlock_meta_sql;
extern const unsigned char *const _Nonnull dlock_tables_3_sql;
extern const unsigned char *const _Nonnull dlock_tables_4_sql;
extern const unsigned char *const _Nonnull dlock_tables_8_sql;
