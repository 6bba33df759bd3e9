// The preset `lead` is for an admin who is in charge: admins confirm their own changes, and approve those of operators.
// What destroys data needs the typed target in every preset: common.destroys-typed.

// For routine work, the requester reads the plan and confirms it. With the role `requester`, an approval replaces that.
@id("lead.routine")
forbid (principal is Person, action in Action::"routine", resource)
unless
{
  context.confirmed ||
  (context.asRequester && context.approvals.operator >= 1) ||
  (action == Action::"file.restore" && context.riskCodes.contains("overwrites")) ||
  (action == Action::"ssh.revoke" && context.riskCodes.contains("others-access"))
};

// To overwrite a file, an admin types the target, and an operator needs an admin.
@id("lead.overwrites")
forbid (principal is Person, action == Action::"file.restore", resource)
when { context.riskCodes.contains("overwrites") }
unless
{
  (principal in Role::"admin" && context.typed) ||
  context.approvals.admin >= 1 ||
  (context.asRequester && context.approvals.operator >= 1)
};

// Ending somebody else's access needs what it needs under `team`, so that one stolen account cannot lock everybody out.
@id("lead.others-access")
forbid (principal is Person, action == Action::"ssh.revoke", resource)
when { context.riskCodes.contains("others-access") }
unless
{
  context.approvals.operator >= 1 ||
  (context.noOtherApprover && context.typed) ||
  (context.revokesNonOperator && context.typed && principal in Role::"operator")
};

// So do the other ways to end access, which the next policy leaves out.
@id("lead.removals")
forbid (principal is Person, action in Action::"disruptive", resource)
when
{
  [Action::"person.remove", Action::"ssh.revoke"].contains(action) ||
  (action == Action::"ssh.sync" && context.riskCodes.contains("only-removals"))
}
unless { context.approvals.operator >= 1 || (context.noOtherApprover && context.typed) };

// For disruptive work an admin types the target, and an operator needs an admin.
// A new guest disrupts nothing, so an admin's click confirms it, with the SSH access that it gets as it is created.
// A click also confirms everyday changes of one guest that lose no data, so that typing is kept for what deserves it.
// Requesters, the proof of one's own account and keeping a failed node's changes are as under `team`.
@id("lead.disruptive")
forbid (principal is Person, action in Action::"disruptive", resource)
unless
{
  [Action::"person.remove", Action::"ssh.revoke"].contains(action) ||
  (action == Action::"ssh.sync" && context.riskCodes.contains("only-removals"))
}
unless
{
  principal in Role::"admin" &&
  (context.typed ||
   (context.confirmed && [Action::"ct.create", Action::"vm.create"].contains(action)) ||
   (context.confirmed && action == Action::"ssh.grant" && context.effects.contains("adds-size")))
}
unless
{
  principal in Role::"admin" && context.confirmed && !context.severalGuests &&
  ([
     Action::"ct.migrate",
     Action::"ct.reboot",
     Action::"ct.shutdown",
     Action::"guest.clone",
     Action::"vm.migrate",
     Action::"vm.reboot",
     Action::"vm.shutdown"
   ].contains(action) ||
   ([Action::"ct.restore", Action::"vm.restore"].contains(action) && !context.ownNumber) ||
   ([Action::"ssh.extend", Action::"ssh.grant"].contains(action) && !context.riskCodes.contains("sudo")))
}
unless
{
  context.approvals.admin >= 1 ||
  (context.asRequester && context.approvals.operator >= 1) ||
  (context.keepsLostChanges && context.confirmed && [Action::"replication.disable", Action::"ha.set"].contains(action)) ||
  (action == Action::"person.add" && context.proven && !context.riskCodes.contains("relink"))
};

// Admins type their own destructive work. Anybody else who may ask, as for a rollback, needs an admin.
@id("lead.destructive")
forbid (principal is Person, action in Action::"destructive", resource)
unless { principal in Role::"admin" || context.approvals.admin >= 1 };

// Resetting a second factor, as after a lost phone, needs two admins who are neither the requester nor its owner.
// A team with too few admins uses the terminal of the bot's machine: bascule enrol PERSON.
@id("lead.factor-reset")
forbid (principal is Person, action == Action::"factor.reset", resource)
unless { context.approvals.admin >= 2 };
