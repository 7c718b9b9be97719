module_sources = files('json.cpp', 'json_cursor.cpp', 'json_objects.cpp', 'json_path.cpp', 'json_string.cpp', 'json_view.cpp', 'line_place.cpp')
module_needs = ['base']
module_deps = [dep_fmt, dep_json]
module_options = off_data_path
