// Guests tagged prod change only with two of sre.
@id("site.prod-needs-two-sre")
forbid (principal, action in Action::"changes", resource is Guest)
when { resource.tags.contains("prod") }
unless { context.approvals.sre >= 2 };

// Nothing is destroyed at night or on weekends.
@id("site.destroy-in-office-hours")
@says("Destroying is possible Monday to Friday from 9:00 to 17:00.")
forbid (principal, action in Action::"destructive", resource)
unless { context.weekday <= 5 && context.minuteOfDay >= 540 && context.minuteOfDay < 1020 };

// The cluster home belongs to one channel.
@id("site.home-has-a-channel")
@says("Cluster home is changed from its own channel only.")
forbid (
  principal,
  action in [Action::"changes", Action::"approve"],
  resource in Cluster::"home"
)
unless { context.platform == "slack" && context.channel == "C0HOME" };

// Developers look after their own containers.
@id("site.dev-restarts-dev")
permit (
  principal in Role::"dev",
  action in [Action::"ct.start", Action::"ct.reboot"],
  resource
)
when { context.early || (resource is Guest && resource.tags.contains("dev")) };

// The pool customers belongs to the role sre.
@id("site.customers-are-sre")
@says("Guests of the pool customers are changed by sre only.")
forbid (principal is Person, action in Action::"changes", resource is Guest)
when { resource has pool && resource.pool == "customers" }
unless { principal in Role::"sre" };

// At night every disruption has a reason.
@id("site.reason-at-night")
forbid (principal is Person, action in Action::"disruptive", resource)
when { context.minuteOfDay >= 1320 || context.minuteOfDay < 360 }
unless { context.reason != "" };

// Databases take a yes from each trade.
@id("site.db-needs-both")
forbid (principal, action in Action::"changes", resource is Guest)
when { resource.tags.contains("db") }
unless { context.approvals.sre >= 1 && context.approvals.dba >= 1 };

// What has no recent backup is not destroyed.
@id("site.backup-first")
@says("There is no recent backup. Run backup run first.")
forbid (principal, action in Action::"destructive", resource)
when { context.riskCodes.contains("no-recent-backup") };

// Destroying takes a second factor from everybody who says yes.
@id("site.destroy-with-factor")
forbid (principal is Person, action in Action::"destructive", resource)
unless { context.secondFactor };

// No schedule touches lab.
@id("site.lab-by-hand")
forbid (principal is Automation, action in Action::"changes", resource in Cluster::"lab");
