// @ts-check
// Plain JavaScript, since every Node that a test starts imports this first, also one that cannot read TypeScript.
// Fake timers would not do: their time moves by ticks, falls behind on a busy machine, and stays in one process.

const machineNow = Date.now;
let shift = Number(process.env['BASCULE_SHIFT'] ?? 0);

Date.now = () => machineNow() + shift;
globalThis.Date = new Proxy(Date, {
  construct: (target, args, newTarget) => Reflect.construct(target, args.length > 0 ? args : [Date.now()], newTarget),
  apply: () => new Date().toString(),
});

/**
 * Puts `Date` at this moment, for this process and every Node that it starts from now on. Time flows from there.
 * @param {number | 'real'} moment
 */
export function setDate(moment) {
  shift = moment === 'real' ? 0 : moment - machineNow();
  process.env['BASCULE_SHIFT'] = String(shift);
}
