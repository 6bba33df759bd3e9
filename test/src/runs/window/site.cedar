@id("site.hours")
@says("No interruptions after 10:40.")
forbid (principal, action in Action::"disruptive", resource)
when { context.minuteOfDay >= 640 };
