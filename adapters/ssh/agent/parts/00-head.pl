#!/usr/bin/perl -T
# bascule-node: what Bascule does on one Proxmox VE node beside the API.
#
# One request (a JSON object) on standard input, one answer (a JSON object) on standard output. It takes no
# arguments, reads no environment, and knows only the verbs listed in %VERB. It opens no connection to another machine:
# guest.adopt runs ping; system.facts runs ping and the node's storage tools, and asks the node's own OpenVPN for its state.
# update.refresh and update.install run apt, which reaches the node's own package sources.
# Every value of a request is tainted until the check of its own field lets it through; every command is run by
# its argument list. What it may touch is limited by /etc/bascule-node.json, which only root can write.
# Put together from the parts in adapters/ssh/agent/parts of Bascule's source, where a README describes each verb.

use strict;
use warnings;
use utf8;

use B              ();
use Digest::SHA    ();
use Errno          ();
use Fcntl          qw(:DEFAULT :flock :mode);
use IO::Handle     ();
use IO::Select     ();
use JSON::PP       ();
use MIME::Base64   ();
use POSIX          ();
use Scalar::Util   ();
use Socket         ();
use Sys::Syslog    ();
use Time::HiRes    ();

our $VERSION = '1.11.0';

# These limits are in bytes and seconds.
our $REQUEST_LIMIT  = 262_144;
our $REQUEST_DEPTH  = 8;
our $REQUEST_WAIT   = 15;
our $COMMAND_WAIT   = 30;
our $COMMAND_OUTPUT = 4_194_304;

# These paths are fixed: neither a request nor the environment can change them. The tests load this file as a library and
# set these variables in their own process, which nobody who only reaches sudo can do.
our $SELF       = '/usr/local/sbin/bascule-node';
our $CONFIG     = '/etc/bascule-node.json';
our $OWNER      = 0;
our $GUESTS     = '/etc/pve/lxc';
our $NODES      = '/etc/pve/nodes';
our $MEMBERS    = '/etc/pve/.members';
our $COROSYNC   = '/etc/pve/corosync.conf';
our $VM_PIDS    = '/run/qemu-server';
our $TASKS      = '/var/log/pve/tasks';
our $STATE      = '/var/lib/bascule-node';
our $LOCKS      = '/run/bascule-node';
our $JUMP_KEYS  = '/etc/ssh/bascule-jump';
our $BOT_KEYS   = '/etc/ssh/bascule-keys';
our $SUDOERS    = '/etc/sudoers.d/bascule';
our $SSHD_CONFIG = '/etc/ssh/sshd_config.d/50-bascule.conf';
our $PASSWD     = '/etc/passwd';
our $SHADOW     = '/etc/shadow';
our $HA_QUEUE   = '/etc/pve/ha/crm_commands';
our $HA_STATUS  = '/etc/pve/ha/manager_status';
# Proxmox names a node without its domain.
our ($NODE)     = (POSIX::uname())[1] =~ /\A([A-Za-z0-9][A-Za-z0-9-]{0,62})/x;
our %PROGRAM    = (
    'pct'              => '/usr/sbin/pct',
    'zfs'              => '/usr/sbin/zfs',
    'lxc-info'         => '/usr/bin/lxc-info',
    'lxc-attach'       => '/usr/bin/lxc-attach',
    'lxc-usernsexec'   => '/usr/bin/lxc-usernsexec',
    'ha-manager'       => '/usr/sbin/ha-manager',
    'pvesh'            => '/usr/bin/pvesh',
    'corosync-quorumtool' => '/usr/sbin/corosync-quorumtool',
    'corosync-cfgtool' => '/usr/sbin/corosync-cfgtool',
    'ping'             => '/usr/bin/ping',
    'sshd'             => '/usr/sbin/sshd',
    'sudo'             => '/usr/bin/sudo',
);

# The syslog line says what a call is about. Each field is set as soon as it has passed its check.
our %CALL;

# The parts that follow register their verbs here: name => {args, run, changes?, probe?}.
our %VERB;
