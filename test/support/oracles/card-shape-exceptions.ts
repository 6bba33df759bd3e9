import type { ShapeRule } from './card-shape.ts';

/**
 * These cards broke a rule of card-shape.ts before there was one. The list may only shrink. A card is named after the
 * kind of its alert, the command that it answers, or the first part of its message's key.
 */
export const SHAPE_EXCEPTIONS: Readonly<Record<string, readonly ShapeRule[]>> = {
  'alert disk-full': ['buttons'],
  'alert of several systems': ['steps'],
  baseline: ['commands', 'buttons'],
  'command rules check': ['commands'],
  'leftovers of a run': ['shell'],
  notice: ['commands'],
};
