std = "lua53"
max_line_length = 120
-- HAProxy defines `core` and `filter`.
read_globals = { "core", "filter", "use_filter", "filter_body" }
files["request-filter.lua"] = { globals = { "use_filter", "filter_body" } }
