/** The systemd units that are monitored inside containers, and how many the node program takes in one question. */

/** Names containers by vmid, name or tag, and the systemd units that must run in them. */
export interface ServiceRule {
  readonly guests: readonly (number | string)[];
  readonly tags: readonly string[];
  readonly units: readonly string[];
}

/** It rules out patterns, paths, options and templates, which systemctl would read as something other than one unit. */
export const UNIT_NAME = /^(?=.{1,100}$)([A-Za-z][\w.:-]*(?:@\w[\w.:-]*)?)$/;

export const MOST_CONTAINERS = 100;
export const MOST_UNITS = 20;
