// The rules of the site in which the story plays. invariants.ts says the same in its own words.

@id("site.data-belongs-to-admins")
@says("Guests of the pool data are changed by admins only.")
forbid (principal is Person, action in Action::"changes", resource is Guest)
when { resource has pool && resource.pool == "data" }
unless { principal in Role::"admin" };

@id("site.databases-need-two")
forbid (principal, action in Action::"changes", resource is Guest)
when { resource.tags.contains("db") }
unless { context.approvals.operator >= 2 };

@id("site.web-needs-one")
forbid (principal, action in Action::"changes", resource is Guest)
when { resource has pool && resource.pool == "web" }
unless { context.approvals.operator >= 1 };
