@id("site.nodes-at-night")
@says("Nodes are emptied from 22:10 on.")
forbid (principal, action == Action::"node.drain", resource)
unless { context.minuteOfDay > 1329 };

@id("site.evenings")
@says("102 is interrupted from 20:00 on.")
forbid (principal, action in Action::"disruptive", resource is Guest)
when { resource.vmid == 102 && context.minuteOfDay < 20 * 60 };

@id("site.saturdays")
@says("200 is interrupted on Saturdays.")
forbid (principal, action in Action::"disruptive", resource is Guest)
when { resource.vmid == 200 && context.weekday != 6 };

@id("site.sundays")
@says("120 is interrupted on Sundays.")
forbid (principal, action in Action::"disruptive", resource is Guest)
when { resource.vmid == 120 && context.weekday != 7 };

@id("site.approve-by-day")
@says("Approve before 18:00.")
forbid (principal, action == Action::"approve", resource)
when { context.minuteOfDay >= 1080 };

@id("site.quiet-thursday")
@says("Nothing happens on Thursdays.")
forbid (principal, action in [Action::"disruptive", Action::"approve"], resource)
when { context.weekday == 4 };
