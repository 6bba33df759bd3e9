import type { ShapeRule } from './card-shape.ts';

/**
 * These cards broke a rule of card-shape.ts before there was one. The list may only shrink. A card is named after the
 * kind of its alert, the command that it answers, or the first part of its message's key.
 */
export const SHAPE_EXCEPTIONS: Readonly<Record<string, readonly ShapeRule[]>> = {
  'alert disk-full': ['buttons'],
  'alert failover-cleanup': ['buttons'],
  'alert guest-down': ['repeats'],
  'alert node-lost': ['repeats', 'shell'],
  'alert of several systems': ['steps', 'repeats'],
  'alert ssh-access-wrong': ['steps'],
  baseline: ['commands', 'buttons'],
  'command backup list': ['commands'],
  'command backup test': ['commands'],
  'command node drain': ['commands', 'buttons'],
  'command node return': ['steps'],
  'command node update': ['steps', 'commands'],
  'command person remove': ['repeats'],
  'command resize': ['steps'],
  'command restore': ['shell', 'steps', 'commands', 'repeats'],
  'command rules check': ['commands'],
  'command shutdown': ['steps', 'commands'],
  'command ssh grant': ['repeats'],
  'command ssh revoke': ['steps', 'repeats'],
  'leftovers of a run': ['shell'],
  'notice key-drift': ['buttons'],
  'notice recovery': ['repeats'],
  'notice rules-new': ['commands'],
  'notice rules-weekly': ['commands'],
};
