// The preset `solo` is for one admin with nobody to ask. Typing the target's name stands in for the second pair of eyes.
// What destroys data needs it in every preset: common.destroys-typed.
// People with the role `requester` neither confirm nor type: the approval that they need replaces both.

// For routine work, the requester reads the plan and confirms it.
@id("solo.routine")
forbid (principal is Person, action in Action::"routine", resource)
unless { context.confirmed || (context.asRequester && context.approvals.operator >= 1) };

// Writing over a file takes more than a click.
@id("solo.overwrites")
forbid (principal is Person, action == Action::"file.restore", resource)
when { context.riskCodes.contains("overwrites") }
unless { context.typed || (context.asRequester && context.approvals.operator >= 1) };

// Ending somebody else's access takes more than a click.
@id("solo.others-access")
forbid (principal is Person, action == Action::"ssh.revoke", resource)
when { context.riskCodes.contains("others-access") }
unless { context.typed || (context.asRequester && context.approvals.operator >= 1) };

// For disruptive work, the requester types the target's name or number.
// A new guest disrupts nothing, so a click confirms it, with the SSH access that it gets as it is created.
// A person who links their own account may prove instead that it is theirs.
// A person who is linked already may not: a thief of their chat account could link them to another account.
@id("solo.disruptive")
forbid (principal is Person, action in Action::"disruptive", resource)
unless
{
  context.typed ||
  (context.asRequester && context.approvals.operator >= 1) ||
  (context.confirmed && [Action::"ct.create", Action::"vm.create"].contains(action)) ||
  (context.confirmed && action == Action::"ssh.grant" && context.effects.contains("adds-size")) ||
  (action == Action::"person.add" && context.proven && !context.riskCodes.contains("relink"))
};

// A second factor cannot be reset in chat, as after a lost phone, since nobody else is there to approve.
@id("solo.factor-reset")
@says("Make a new second factor at the terminal of the bot’s machine: bascule enrol PERSON.")
forbid (principal is Person, action == Action::"factor.reset", resource);
