/** Services in containers: what the config names, and what the program on a node takes in one question. */

/** Containers by number, name or tag, and the units of systemd that must run in them. */
export interface ServiceRule {
  readonly guests: readonly (number | string)[];
  readonly tags: readonly string[];
  readonly units: readonly string[];
}

/** It is no pattern, path, option or template, which systemctl would read as something else. */
export const UNIT_NAME = /^(?=.{1,100}$)([A-Za-z][\w.:-]*(?:@\w[\w.:-]*)?)$/;

/** The first is of one node, and the second of one container. */
export const MOST_CONTAINERS = 100;
export const MOST_UNITS = 20;
