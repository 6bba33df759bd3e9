package Bascule::Config::Limits;

# What keeps the bot's key from the node itself: listed texts, privileged containers, addresses.
# A config from before 1.10.0 lacks scripts, privileged and jumpToNodes. Each limit holds once its setting is there.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Socket ();

use Bascule::Answers qw(fault);
use Bascule::Config::Allowances qw(not_listed);
use Bascule::Config::Node qw(may_touch);
use Bascule::Exporter qw(import);
use Bascule::Guests::Config qw(local_config);
use Bascule::Node::Files qw(file_text);
use Bascule::Settings qw($NODE);

our @EXPORT_OK = qw(
    is_privileged must_allow_change must_be_listed_text must_be_open_container must_lead_away_from_nodes
);

sub must_be_listed_text {
    my ($noun, $text, $config, $what) = @_;
    my $sum = Digest::SHA::sha256_hex($text);
    return $sum if !$config->{scripts} || $config->{scripts}{$sum};
    return not_listed($what, "this node does not allow the $noun with SHA-256 $sum");
}

# An id map that leads to the node's root makes a container as good as privileged.
sub is_privileged {
    my ($guest) = @_;
    return 1 if ($guest->{now}{unprivileged} // '0') ne '1';
    return scalar grep { /\A[ub]\s+\S+\s+[+]?(?:0x)?0+\s/ix } @{ $guest->{idmap} };
}

# Root in a privileged container can become root on its node, and any account there is a step towards that.
sub must_be_open_container {
    my ($vmid, $config, $guest) = @_;
    return if !$config->{privileged} || may_touch({ vmids => $config->{privileged} }, $vmid);
    $guest //= local_config($vmid);
    return if !$guest || !is_privileged($guest);
    return fault('forbidden', 'nothing was done', "CT $vmid is privileged, and this node does not allow changes inside it",
        "an admin runs: bascule setup node --privileged $vmid --node $NODE");
}

# Every other verb that changes a guest is refused in a closed container, and so is each new one.
my %WORKS_IN_CLOSED_CONTAINER = map { $_ => 1 } (
    # These do not enter it.
    qw(ct.detach ct.features ct.quota ct.unlock guest.adopt guest.return ha.add ha.remove ha.set vm.discard),
    qw(guest.free guest.rehome guest.unlock receive.end task.stop vm.cloudinit.remove),
    # This refuses every privileged container, also one that root has opened.
    qw(ct.mount),
    # These only end access.
    qw(ct.user.remove proxy.remove),
    # These can give access or end it, and make the check themselves when they know which.
    qw(ct.keys.set ct.user.ensure),
);

sub must_allow_change {
    my ($verb, $vmid, $config) = @_;
    must_be_open_container($vmid, $config) if defined $vmid && !$WORKS_IN_CLOSED_CONTAINER{$verb};
    return;
}

# Returns 4 or 16 bytes. It returns nothing for names, and for spellings such as 127.1 and 0177.0.0.1.
sub packed_address {
    my ($text) = @_;
    return Socket::inet_pton($text =~ /:/x ? Socket::AF_INET6() : Socket::AF_INET(), $text) // ();
}

# Lists, packed, the addresses that this node has now, and those under which the cluster knows its nodes.
sub addresses_of_nodes {
    my $routes  = file_text('/proc/net/fib_trie') // '';
    my @own     = $routes =~ m{([0-9.]{7,15})\n(?:[ ]+/[^\n]*\n)*?[ ]+/32[ ]host[ ]LOCAL}gx;
    my @own6    = (file_text('/proc/net/if_inet6') // '') =~ /^([0-9a-f]{32})[ ]/gmx;
    my @members = (file_text('/etc/pve/.members') // '') =~ /"ip":\s*"([^"]+)"/gx;
    my @links   = (file_text('/etc/pve/corosync.conf') // '') =~ /^\s*ring[0-7]_addr:\s*(\S+)\s*$/gmx;
    return ((map { packed_address($_) } @own, @members, @links), map { pack 'H32', $_ } @own6);
}

# Of IPv6 only global and unique local addresses count, which leaves out ::ffff:127.0.0.1 and its relatives.
sub is_machine_address {
    my ($packed) = @_;
    my ($first, $second) = unpack 'C2', $packed;
    return ($first & 0xe0) == 0x20 || ($first & 0xfe) == 0xfc if length $packed == 16;
    return $first != 0 && $first != 127 && $first < 224 && !($first == 169 && $second == 254);
}

# Ends the call if a web site or a jump line would open a node, or what is meant for one machine or link alone.
sub must_lead_away_from_nodes {
    my ($address, $what, $next) = @_;
    my ($packed) = packed_address($address);
    fault('forbidden', $what, "$address is loopback, link-local or no address of a machine", $next)
      if !defined $packed || !is_machine_address($packed);
    fault('forbidden', $what, "$address belongs to a node", $next) if grep { $_ eq $packed } addresses_of_nodes();
    return;
}

1;
