// Preset `strict`: two others for what cannot be undone.

// Routine work: who asked has read the plan and confirms it.
@id("strict.routine")
forbid (principal is Person, action in Action::"routine", resource)
unless
{
  context.confirmed ||
  (action == Action::"file.restore" && context.riskCodes.contains("overwrites")) ||
  (action == Action::"ssh.revoke" && context.riskCodes.contains("others-access"))
};

// Writing over a file: one other operator or admin approves instead.
@id("strict.overwrites")
forbid (principal is Person, action == Action::"file.restore", resource)
when { context.riskCodes.contains("overwrites") }
unless { context.approvals.operator >= 1 };

// Ending somebody else's access: one other operator or admin approves instead.
// One stolen account could lock everybody out otherwise, just when they are needed.
@id("strict.others-access")
forbid (principal is Person, action == Action::"ssh.revoke", resource)
when { context.riskCodes.contains("others-access") }
unless { context.approvals.operator >= 1 };

// Disruptive work: one other operator or admin approves.
// Who links their own account may prove instead that it is theirs.
// Not who is linked already: whoever takes over their chat account could make them somebody else.
@id("strict.disruptive")
forbid (principal is Person, action in Action::"disruptive", resource)
unless
{
  context.approvals.operator >= 1 ||
  (action == Action::"person.add" && context.proven && !context.riskCodes.contains("relink"))
};

// Destructive work: two other operators or admins approve, each with a second factor.
@id("strict.destructive")
forbid (principal is Person, action in Action::"destructive", resource)
unless { context.approvals.operator >= 2 && context.secondFactor };

// A lost phone: two admins other than who asked and than whose it is approve.
// Where there are too few, the terminal of the bot's machine is the way: bascule enrol PERSON.
@id("strict.factor-reset")
forbid (principal is Person, action == Action::"factor.reset", resource)
unless { context.approvals.admin >= 2 };
