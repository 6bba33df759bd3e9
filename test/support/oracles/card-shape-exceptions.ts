import type { ShapeRule } from './card-shape.ts';

/**
 * These cards broke a rule of card-shape.ts before there was one. The list may only shrink. A card is named after the
 * kind of its alert, the command that it answers, the topic of its notice, or the first part of its message's key.
 */
export const SHAPE_EXCEPTIONS: Readonly<Record<string, readonly ShapeRule[]>> = {
  'alert disk-full': ['buttons'],
  'alert guest-service-failed': ['buttons'],
  'alert not-monitored': ['repeats'],
  'alert ssh-access-wrong': ['steps'],
  baseline: ['commands', 'buttons', 'repeats'],
  'command alert list': ['commands'],
  'command create': ['steps', 'commands'],
  'command destroy': ['commands'],
  'command migrate': ['steps', 'commands'],
  'command node drain': ['commands', 'buttons', 'repeats'],
  'command node update': ['steps', 'commands'],
  'command person remove': ['repeats', 'steps'],
  'command rules check': ['commands'],
  'command ssh grant': ['repeats', 'commands'],
  'command ssh revoke': ['steps', 'repeats'],
  'command that is unknown': ['commands'],
  'notice access-reconcile': ['repeats'],
  'notice key-drift': ['buttons'],
  'notice rules-new': ['commands'],
  'notice rules-weekly': ['commands'],
  roundup: ['commands'],
};
