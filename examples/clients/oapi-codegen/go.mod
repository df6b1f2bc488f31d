module example

go 1.27

require github.com/oapi-codegen/runtime v1.11.1
