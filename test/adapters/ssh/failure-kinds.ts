export const doubt = { kind: 'in-doubt', sent: 'unknown' };
export const notSent = { kind: 'unavailable', sent: 'no' };
