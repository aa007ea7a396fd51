#include "CPostgresSchema.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

const unsigned char *const dlock_batch_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/batch.sql" suffix(, 0)
};

const unsigned char *const dlock_grace_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/grace.sql" suffix(, 0)
};

const unsigned char *const dlock_guard_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/guard.sql" suffix(, 0)
};

const unsigned char *const dlock_install_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/install.sql" suffix(, 0)
};

const unsigned char *const dlock_queue_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/queue.sql" suffix(, 0)
};

const unsigned char *const dlock_requests_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/requests.sql" suffix(, 0)
};

const unsigned char *const dlock_run_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/run.sql" suffix(, 0)
};

const unsigned char *const dlock_status_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/status.sql" suffix(, 0)
};

const unsigned char *const dlock_sweep_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/sweep.sql" suffix(, 0)
};

const unsigned char *const dlock_tables_1_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/tables-1.sql" suffix(, 0)
};

const unsigned char *const dlock_meta_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/meta.sql" suffix(, 0)
};

const unsigned char *const dlock_tables_3_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/tables-3.sql" suffix(, 0)
};

const unsigned char *const dlock_tables_4_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/tables-4.sql" suffix(, 0)
};

const unsigned char *const dlock_tables_8_sql = (const unsigned char[]){
#embed "../PostgresLocks/Schema/SQL/tables-8.sql" suffix(, 0)
};
