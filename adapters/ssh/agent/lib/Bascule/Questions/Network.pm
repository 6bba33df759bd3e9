package Bascule::Questions::Network;

# Questions about the network: bonds, addresses, pings, corosync's latency.

use strict;
use warnings;
use utf8;

use Socket ();

use Bascule::Answers qw(absent bad_input flag one_line true unreadable);
use Bascule::Commands qw(command failure_reason json_output_of output_of);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(checked_args is_number);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw(%PROGRAM $QUESTION_WAIT);
use Bascule::Workers qw(run_in_workers);

our @EXPORT_OK = qw(net_ip net_own_addresses net_reach net_reach_all);

$PROGRAM{'ip'}               = '/bin/ip';
$PROGRAM{'ovs-vsctl'}        = '/usr/bin/ovs-vsctl';
$PROGRAM{'ovs-appctl'}       = '/usr/bin/ovs-appctl';
$PROGRAM{'corosync-cmapctl'} = '/usr/sbin/corosync-cmapctl';

# Reads the configured legs of each bond. The kernel does not list a card that failed or was renamed.
sub net_wanted_legs {
    my (%legs, $bond);
    for my $line (split /\n/x, file_text('/etc/network/interfaces') // '') {
        my ($word, @rest) = split ' ', $line;
        next if !@rest;
        $bond = $rest[0] if $word eq 'iface';
        next if !defined $bond || $word !~ /\A(?:bond[-_])?slaves\z/x;
        $legs{$bond} = \@rest if !grep { /\A(?:none\z|all\z|glob\z|regex\z|\#)/x } @rest;
    }
    return \%legs;
}

# Returns the cards by each of their names, or none if ip fails. Proxmox VE 9 may call a card by an alternative name.
sub net_cards {
    my $all = eval { json_output_of('ip', [qw(-j link show)]) };
    my %cards;
    for my $card (grep { ref eq 'HASH' && defined $_->{ifname} } ref $all eq 'ARRAY' ? @{$all} : ()) {
        $cards{$_} = $card for $card->{ifname}, @{ $card->{altnames} || [] };
    }
    return \%cards;
}

# A leg is 'refused' when it has a link, but is not in the active LACP group.
sub net_leg_state {
    my ($text, $lacp, $aggregator) = @_;
    my ($link) = $text =~ /^MII[ ]Status:[ ](.+)\n/mx or unreadable('a leg of a bond has no state');
    return 'down' if $link ne 'up';
    return 'up'   if !$lacp;
    my ($own) = $text =~ /^Aggregator[ ]ID:[ ](\S+)\n/mx or unreadable('a leg of a bond has no LACP state');
    # The first port state is the node's. 0x38 means synchronised, collecting and distributing; 0xc0 means no partner.
    my ($bits) = $text =~ /^\s+port[ ]state:[ ]([0-9]+)\n/mx;
    return $own eq $aggregator && (($bits // 0x38) & 0xf8) == 0x38 ? 'up' : 'refused';
}

# A refused leg is on standby if it has its own partner in another group, as on a second switch. That group can take over.
sub net_leg_is_standby {
    my ($text, $aggregator) = @_;
    my ($own)  = $text =~ /^Aggregator[ ]ID:[ ](\S+)\n/mx;
    my ($bits) = $text =~ /^\s+port[ ]state:[ ]([0-9]+)\n/mx;
    return $aggregator ne '' && $own ne $aggregator && defined $bits && !($bits & 0xc0);
}

# Without miimon or ARP checks the bond calls every leg up, so the cards themselves are asked.
sub net_unmonitored_bond {
    my ($head, $legs, $cards) = @_;
    my %link = map { $_ => $cards->{$_} && $cards->{$_}{operstate} // 'UNKNOWN' } grep { $legs->{$_}{state} eq 'up' } keys %{$legs};
    $legs->{$_}{state} = 'down' for grep { $link{$_} =~ /DOWN|NOTPRESENT/x } keys %link;
    my ($active) = $head =~ /^Currently[ ]Active[ ]Slave:[ ](\S+)\n/mx;
    my @used     = defined $active ? $legs->{$active} // () : values %{$legs};
    return (
        unwatched => true(),
        unsensed  => flag(scalar grep { $_ eq 'UNKNOWN' } values %link),
        carries   => flag(scalar grep { $_->{state} eq 'up' } @used),
    );
}

sub net_bond {
    my ($name, $wanted) = @_;
    my ($head, @texts) = split /^Slave[ ]Interface:[ ]/mx, file_text("/proc/net/bonding/$name") // return;
    my ($mode, $link) = ($head // '') =~ /^Bonding[ ]Mode:[ ]([^\n]+).*^MII[ ]Status:[ ](\w+)\n/msx or unreadable('a bond has no mode or state');
    my $lacp = $mode =~ /802[.]3ad/x;
    my ($aggregator) = $head =~ /Partner[ ]Mac[ ]Address:[ ](?:00:){5}00/x ? () : $head =~ /Aggregator[ ]ID:[ ]([0-9]+)/x;
    my %legs;
    for my $text (@texts) {
        my $state = net_leg_state($text, $lacp, $aggregator // '');
        $legs{ (split /\n/x, $text)[0] } = { state => $state, $state eq 'refused' ? (standby => flag(net_leg_is_standby($text, $aggregator // ''))) : () };
    }
    my @missing   = grep { !$legs{$_} } @{ $wanted || [] };
    my $unwatched = $head =~ /^MII[ ]Polling[ ]Interval[ ][(]ms[)]:[ ]0\n/mx && $head !~ /^ARP[ ]Polling[ ]Interval[ ][(]ms[)]:[ ][1-9]/mx;
    my $cards     = @missing || $unwatched && %legs ? net_cards() : {};
    $legs{ $cards->{$_} ? $cards->{$_}{ifname} : $_ } ||= { state => 'down' } for @missing;
    # The driver makes an empty bond0 when it is loaded.
    return if !%legs;
    my %sensed = $unwatched ? net_unmonitored_bond($head, \%legs, $cards) : ();
    return {
        name    => one_line($name),
        mode    => $lacp ? '802.3ad' : one_line($mode =~ /[(]([^)]+)[)]/x ? "$1" : $mode),
        lacp    => flag($lacp),
        carries => flag($link eq 'up'),
        legs    => [map { +{ name => one_line($_), %{ $legs{$_} } } } sort keys %legs],
        %sensed,
    };
}

sub net_bonds {
    my $wanted = net_wanted_legs();
    my @bonds  = map { net_bond($_, $wanted->{$_}) } folder_names('/proc/net/bonding');
    return @bonds ? \@bonds : absent('there is no bond');
}

# A cell is a value, ["uuid", ID] or ["set", [cells]]; one that is not set is the empty set.
sub net_ovs_words {
    my ($cell) = @_;
    return "$cell" if ref $cell ne 'ARRAY';
    return ref $cell->[1] ? join ' ', map { net_ovs_words($_) } @{ $cell->[1] } : $cell->[1];
}

sub net_ovs_rows {
    my ($table, $columns) = @_;
    my $rows = json_output_of('ovs-vsctl', ['--format=json', "--columns=$columns", 'list', $table])->{data};
    return ref $rows eq 'ARRAY' ? map { [map { net_ovs_words($_) } @{$_}] } @{$rows} : unreadable('ovs-vsctl printed no table');
}

# The database lists the configured legs, but only the daemon knows which of them carry traffic.
sub net_ovs_bonds {
    my @ports = grep { $_->[1] =~ /[ ]/x } net_ovs_rows('Port', 'name,interfaces,bond_mode,lacp');
    absent('Open vSwitch has no bond') if !@ports;
    my %interface = map { $_->[0] => $_ } net_ovs_rows('Interface', '_uuid,name,link_state,lacp_current');
    my %member    = output_of('ovs-appctl', ['bond/show']) =~ /^(?:member|slave)[ ](.+):[ ](enabled|disabled)$/mgx;
    my @bonds;
    for my $port (sort { $a->[0] cmp $b->[0] } @ports) {
        my ($name, $ids, $mode, $lacp) = @{$port};
        $lacp = $lacp =~ /\A(?:active|passive)\z/x;
        my (@legs, $carries);
        for my $row (sort { $a->[1] cmp $b->[1] } @interface{ split ' ', $ids }) {
            my (undef, $leg, $link, $current) = @{$row};
            my $agreed = !$lacp || $current;
            # With one card left, the daemon lists no bond.
            my $used = $link eq 'up' && ($member{$leg} ? $member{$leg} eq 'enabled' : $agreed);
            $carries ||= $used;
            push @legs, { name => one_line($leg), state => $used && $agreed ? 'up' : $lacp && $link eq 'up' ? 'refused' : 'down' };
        }
        push @bonds, { name => one_line($name), mode => one_line($mode || 'active-backup'), lacp => flag($lacp), carries => flag($carries), legs => \@legs };
    }
    return \@bonds;
}

sub net_family { my ($address) = @_; return $address =~ /:/x ? Socket::AF_INET6() : Socket::AF_INET() }

# Returns the address untainted, or '' when it is no IP address.
sub net_ip {
    my ($text) = @_;
    my ($address) = ($text // '') =~ /\A([0-9A-Fa-f:.]{2,45})\z/x or return '';
    return defined Socket::inet_pton(net_family($address), $address) ? $address : '';
}

sub net_network {
    my ($address, $prefix) = @_;
    my $bits = unpack 'B*', Socket::inet_pton(net_family($address), $address);
    return Socket::inet_ntop(net_family($address), pack 'B' . length $bits, substr $bits, 0, $prefix) . "/$prefix";
}

# Lists the node's global addresses, each with the fields of its device.
sub net_own_addresses {
    my @own;
    for my $device (@{ json_output_of('ip', [qw(-j address show)]) }) {
        push @own, map { +{ %{$device}, %{$_} } } grep { ($_->{scope} // '') eq 'global' && !$_->{temporary} } @{ $device->{addr_info} };
    }
    return @own;
}

# Lists the addresses of iSCSI, NFS and CIFS servers without contacting them.
sub net_storage_servers {
    my @all = (file_text('/proc/self/mountinfo') // '') =~ /[ ]-[ ](?:nfs4?|cifs)[ ].*,addr=([^,\s]+)/gx;
    for my $name (folder_names('/sys/class/iscsi_connection')) {
        # A broken connection may refuse to be read; the question about the SAN reports it.
        push @all, split ' ', eval { file_text("/sys/class/iscsi_connection/$name/persistent_address") } // '';
    }
    my %once = map { $_ => 1 } grep { net_ip($_) } @all;
    return keys %once;
}

# Tunnels are left out, since their MTU is smaller by design.
sub net_addresses {
    my @servers = sort { $a cmp $b } net_storage_servers();
    my @found;
    for my $own (grep { ($_->{link_type} // '') =~ /\A(?:ether|infiniband)\z/x } net_own_addresses()) {
        my $network = net_network($own->{local}, $own->{prefixlen});
        my @near    = grep { net_network($_, $own->{prefixlen}) eq $network } @servers;
        push @found, { device => one_line($own->{ifname}), address => $own->{local}, network => $network, mtu => $own->{mtu}, servers => \@near };
    }
    return \@found;
}

# Returns 'ok' if one of three pings is answered, 'own' if the packet is too large for this node's own device or route, and
# otherwise 'silent'.
sub net_ping {
    my ($address, $from, $bytes) = @_;
    my $said = command('ping', [qw(-n -c 3 -i 0.2 -W 1 -M do -s), $bytes, $from ? ('-I', $from) : (), $address], { wait => $QUESTION_WAIT / 3 });
    my ($received) = $said->{out} =~ /([0-9]+)[ ]received/x;
    return 'ok'     if $received;
    return 'own'    if $said->{err} =~ /message[ ]too[ ]long/ix;
    return 'silent' if defined $received || $said->{err} =~ /unreachable|No[ ]route|Cannot[ ]assign/x;
    return unreadable('ping failed: ' . failure_reason($said));
}

# Returns what net_ping does, or 'small' when only small frames pass.
sub net_reach {
    my ($target) = @_;
    my ($address, $from, $mtu) = @{$target}{qw(address from mtu)};
    return net_ping($address, $from, 56) if !$mtu;
    my $large = net_ping($address, $from, $mtu - ($address =~ /:/x ? 48 : 28));
    return $large if $large ne 'silent';
    return net_ping($address, $from, 56) eq 'ok' ? 'small' : 'silent';
}

# Pings all targets in parallel, and returns the results in their order.
sub net_reach_all {
    my ($purpose, @targets) = @_;
    my %work;
    for my $place (0 .. $#targets) {
        $work{"$purpose $place"} = sub { net_reach($targets[$place]) };
    }
    my $answers = run_in_workers(\%work, $QUESTION_WAIT * 0.75);
    return map { $_->{facts} // unreadable($_->{why}) } map { $answers->{"$purpose $_"} } 0 .. $#targets;
}

sub net_an_ip {
    my ($name, $value) = @_;
    return net_ip($value) || bad_input("$name is not an IP address");
}

sub net_an_mtu {
    my ($name, $value) = @_;
    my ($mtu) = defined $value && is_number($value) ? $value =~ /\A([0-9]{4,5})\z/x : ();
    return $mtu && $mtu <= 65_535 ? $mtu + 0 : bad_input("$name is not a number from 1000 to 65535");
}

sub net_targets {
    my ($name, $value) = @_;
    bad_input("$name is not a list of at most 40") if ref $value ne 'ARRAY' || @{$value} > 40;
    my %fields = (address => [\&net_an_ip, 1], from => [\&net_an_ip], mtu => [\&net_an_mtu]);
    return [map { ref eq 'HASH' ? checked_args($name, \%fields, $_) : bad_input("$name holds something that is not an object") } @{$value}];
}

sub net_pings {
    my ($args) = @_;
    my @results = net_reach_all('pings', @{ $args->{to} });
    return [map { +{ %{$_}, result => shift @results } } @{ $args->{to} }];
}

# Reports for each link the latency of the slowest peer, and how many peers are cut off. It skips a peer that no link
# reaches, which is down, and the one that is never pinged, which is this node.
sub net_corosync {
    absent('this node is in no cluster') if !defined file_text('/etc/corosync/corosync.conf');
    my $text = output_of('corosync-cmapctl', [qw(-m stats)]);
    unreadable('corosync-cmapctl printed no statistics') if $text !~ /^stats[.]/mx;
    my (%peers, %links);
    while ($text =~ /^stats[.]knet[.]node([0-9]+)[.]link([0-9])[.](connected|latency_ave|tx_ping_packets)[ ]\S+[ ]=[ ]([0-9]+)\n/mgx) {
        $peers{$1}{$2}{$3} = $4 + 0;
    }
    for my $peer (values %peers) {
        unreadable('corosync-cmapctl printed half a link') if grep { keys %{$_} != 3 } values %{$peer};
        next if !grep { $_->{connected} && $_->{tx_ping_packets} } values %{$peer};
        for my $number (keys %{$peer}) {
            my $link = $links{$number} ||= { link => $number + 0, cut => 0, microseconds => undef };
            my ($connected, $latency) = @{ $peer->{$number} }{qw(connected latency_ave)};
            $link->{cut}++ if !$connected;
            $link->{microseconds} = $latency if $connected && $latency >= ($link->{microseconds} // 0);
        }
    }
    return [@links{ sort keys %links }];
}

$QUESTION{bonds}     = { run => \&net_bonds };
$QUESTION{ovsbonds}  = { run => \&net_ovs_bonds };
$QUESTION{addresses} = { run => \&net_addresses };
$QUESTION{pings}     = { run => \&net_pings, args => { to => [\&net_targets, 1] } };
$QUESTION{corosync}  = { run => \&net_corosync };

1;
