-- Starts the restart grace if its mark is missing, or older than the server.
-- KEYS  the mark
-- ARGV  "grace MS"
-- Returns {for how many ms the server grants nothing, 1 if it has written the mark or 0}
-- @include times.lua
-- @include grace.lua
return { grace_left or 0, is_mark_new and 1 or 0 }
