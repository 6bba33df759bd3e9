#!/usr/bin/perl -T
# bascule-node: what Bascule does on one Proxmox VE node beside the API.
#
# One request (a JSON object) on standard input, one answer (a JSON object) on standard output. It takes no
# arguments, reads no environment, and knows only the verbs listed in %VERB. It opens no connection to another machine:
# guest.adopt runs ping; system.facts runs ping and the node's storage tools, and asks the node's own OpenVPN for its state.
# update.refresh and update.install run apt, which reaches the node's own package sources.
# Every value of a request is tainted until the check of its own field lets it through; every command is run by
# its argument list. What it may touch is limited by /etc/bascule-node.json, which only root can write.
# Put together from the modules in adapters/ssh/agent/lib of Bascule's source, where a README describes each verb.

use strict;
use warnings;

use Bascule::Call qw(main);
use Bascule::Exporter qw(share_names_with_main);

# The unit of an upgrade and apt's hook load this file and call these by name (see calling_self).
use Bascule::Updates::Install qw(update_gate update_worker);

exit main(@ARGV) if !caller;
share_names_with_main();
1;
