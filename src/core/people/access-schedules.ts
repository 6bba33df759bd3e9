/** The schedules that look into guests for SSH access. They share one memory, and one alert for each guest. */
export const ACCESS_SCHEDULES = {
  ended: 'access-ended',
  afterStart: 'access-after-start',
  nightly: 'access-reconcile',
} as const;
