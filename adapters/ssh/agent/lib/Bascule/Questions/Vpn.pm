package Bascule::Questions::Vpn;

# Questions about tunnels: OpenVPN and WireGuard. Of their configs only names and addresses leave the node.

use strict;
use warnings;
use utf8;

use Errno ();
use IO::Handle ();
use IO::Select ();
use Socket ();

use Bascule::Answers qw(absent false flag is_fault one_line true unreadable);
use Bascule::Commands qw(output_of);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Questions::Network qw(net_ip net_own_addresses net_reach net_reach_all);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw($COMMAND_OUTPUT %PROGRAM $QUESTION_WAIT $ROOT);
use Bascule::Workers qw(run_in_workers);

$PROGRAM{'wg'} = '/usr/bin/wg';

sub vpn_configs {
    my ($folder) = @_;
    return map { /\A(.+)[.]conf\z/xs ? $1 : () } folder_names($folder);
}

sub vpn_tunnel {
    my ($name, $unit, $role, $runs) = @_;
    my $enabled = grep { -l "$ROOT$_.wants/$unit.service" } qw(/etc/systemd/system/multi-user.target /run/systemd/generator/openvpn.service);
    return { name => one_line($name), unit => one_line($unit), role => $role, enabled => flag($enabled), runs => flag($runs), peers => [] };
}

sub vpn_inode {
    my ($path) = @_;
    return join ' ', (stat "$ROOT$path")[0, 1];
}

# Returns the command-line options of each running OpenVPN, by its unit and by the inode of its config.
sub vpn_processes {
    my %found;
    for my $pid (grep { /\A[0-9]+\z/x } folder_names('/proc')) {
        # A process may end while it is read.
        my $read = sub { eval { file_text("/proc/$pid/$_[0]") } // '' };
        next if $read->('comm') ne "openvpn\n";
        my ($first, @rest) = map { [split /\0/x] } split /\0--/x, $read->('cmdline');
        my %options = map { $_->[0] => [@{$_}[1 .. $#{$_}]] } @rest;
        my $config  = $options{config}[0] // $first->[1] // next;
        # Processes in containers are in this list too, but have other files and cgroups.
        my $inode = vpn_inode($config =~ m{\A/}x ? "/proc/$pid/root$config" : "/proc/$pid/cwd/$config");
        $found{$_} = \%options for $inode || (), $read->('cgroup') =~ m{^0::/system[.]slice/[^/]+/(openvpn[^/]+)[.]service$}mx;
    }
    return \%found;
}

# The last value of an option counts, except for `remote`, where all hosts are kept.
sub vpn_options {
    my ($text) = @_;
    $text =~ s{^\s*<(?!connection>)([\w-]+)>.*?(?:</\1>|\z)}{}msgx;
    my (%options, @remotes);
    for my $line (split /\n/x, $text) {
        my ($name, @words) = grep { defined } $line =~ /"([^"]*)"|'([^']*)'|[#;].*|(\S+)/agx or next;
        $options{ $name =~ s/\A--//rx } = \@words;
        push @remotes, $words[0] if $name eq 'remote' && @words;
    }
    return (%options, remote => \@remotes);
}

sub vpn_path {
    my ($options, $path) = @_;
    return $path =~ m{\A/}x ? $path : "$options->{cd}[0]/$path";
}

# Connects only to a local socket without a password, and never where connecting has a side effect: with management-signal
# it restarts the tunnel.
sub vpn_socket {
    my ($options) = @_;
    my ($host, $port, $password) = @{ $options->{management} || [] };
    return if !$port || $password || grep { /\Amanagement-(?!log-cache|client-user|client-group)/x } keys %{$options};
    my ($path)   = ($ROOT . vpn_path($options, $host)) =~ /\A(.+)\z/xs;
    my ($number) = "$host $port" =~ /\A(?:localhost|127[.]0[.]0[.]1|0[.]0[.]0[.]0)[ ]([0-9]{1,5})\z/x;
    return if !$number && $port ne 'unix';
    socket my $socket, $number ? Socket::AF_INET() : Socket::AF_UNIX(), Socket::SOCK_STREAM(), 0 or return;
    $socket->blocking(0);
    my $place = $number ? Socket::pack_sockaddr_in($number, Socket::INADDR_LOOPBACK()) : Socket::pack_sockaddr_un($path);
    return (connect($socket, $place) || $!{EINPROGRESS}) ? $socket : ();
}

# Returns undef unless the answer is complete: the socket serves one client at a time.
sub vpn_management {
    my ($options, $question) = @_;
    my $socket = vpn_socket($options) or return;
    my ($text, $select) = ('', IO::Select->new($socket));
    local $SIG{PIPE} = 'IGNORE';
    return if !$select->can_write(1) || !syswrite $socket, "$question\n";
    while ($text !~ /^END\r?\n/mx) {
        return if length $text > $COMMAND_OUTPUT || !$select->can_read($QUESTION_WAIT / 10) || !sysread $socket, $text, 65_536, length $text;
    }
    syswrite $socket, "quit\n";
    return $text =~ s/\r//grx;
}

# A hung process leaves its last file behind, full of clients. The file's mtime shows that; the time inside may have no
# zone.
sub vpn_status_file {
    my ($options) = @_;
    my ($name, $every) = @{ $options->{status} || [] } or unreadable('no management socket answers, and its config names no status file');
    my $path = vpn_path($options, $name);
    my $text = file_text($path) // unreadable('its status file is missing');
    unreadable('its status file is no longer written') if time - (stat "$ROOT$path")[9] > 3 * ($every || 60);
    return $text =~ /^END$/mx ? $text : unreadable('its status file is not whole');
}

# Parses any of the three status formats by their column names. A client is `fixed` if a network is behind it, so it is not
# a laptop.
sub vpn_clients {
    my ($text) = @_;
    my $between = $text =~ /^HEADER\t/mx ? qr/\t/x : qr/,/x;
    my (@columns, %clients);
    for my $line (split /\n/x, $text) {
        last if $line =~ /\A(?:GLOBAL[ _]STATS|END\z)/x;
        my @cells = split $between, $line =~ s/\A(?:HEADER.)?(?:CLIENT_LIST|ROUTING_TABLE).//rx, -1;
        if ($line =~ /\A(?:HEADER[,\t]|Common[ ]Name,Real|Virtual[ ]Address,Common)/x) { @columns = @cells; next }
        next if !@columns || @cells < @columns;
        # Commas in a name are not quoted.
        my ($place) = grep { $columns[$_] eq 'Common Name' } 0 .. $#columns or unreadable('its status has no column of names');
        my $name = join ',', splice @cells, $place, @cells - @columns + 1, '';
        next if $name eq 'UNDEF';
        my ($address) = map { $cells[$_] } grep { $columns[$_] eq 'Virtual Address' } 0 .. $#columns;
        my $client = $clients{$name} ||= { id => one_line($name), state => 'up', fixed => false() };
        $client->{fixed} = true() if ($address // '') =~ m{/}x;
        $client->{address} //= $address if net_ip($address);
    }
    return @columns ? @clients{ sort keys %clients } : unreadable('its status has a form that Bascule does not know');
}

# Finds the peer's state for a client or a point-to-point tunnel. Their status file has no state, only counters that restart
# with each attempt.
sub vpn_far_end {
    my ($options) = @_;
    my $inside = net_ip($options->{ifconfig}[1]) =~ s/\A255[.].*//rx;
    my @hosts  = map { one_line($_) } @{ $options->{remote} };
    my %peer   = (id => $hosts[0] // ($inside || 'its peer'), fixed => true(), hosts => \@hosts, $inside ? (address => $inside) : ());
    if (my ($since, $state, $far) = (vpn_management($options, 'state') // '') =~ /^([0-9]+),([A-Z_]+),[^,\n]*,[^,\n]*,([^,\n]*)/mx) {
        return { %peer, state => 'down', silent => time - $since } if $state ne 'CONNECTED';
        return { net_ip($far) ? (address => $far) : (), %peer, state => 'up' };
    }
    my $pinged = $inside && net_reach({ address => $inside });
    return { %peer, state => 'up' } if $pinged eq 'ok';
    my %read = vpn_status_file($options) =~ m{^(TCP/UDP|Auth)[ ]read[ ]bytes,([0-9]+)$}mgx;
    unreadable('its status has a form that Bascule does not know') if keys %read != 2;
    return { %peer, state => !$read{'TCP/UDP'} ? 'down' : $read{Auth} && !$pinged ? 'up' : 'idle' };
}

sub vpn_openvpn_tunnel {
    my ($kind, $name, $processes) = @_;
    my $folder  = join '/', '/etc/openvpn', $kind || ();
    my $unit    = join('-', 'openvpn', $kind || ()) . "\@$name";
    my $process = $processes->{$unit} || $processes->{ vpn_inode("$folder/$name.conf") };
    my %options = (cd => [$folder], %{ $process || {} }, vpn_options(file_text("$folder/$name.conf") // ''));
    my $serves  = $options{server} || $options{'server-bridge'} || ($options{mode}[0] // '') eq 'server';
    my $tunnel  = vpn_tunnel(join('/', $kind || (), $name), $unit, $serves ? 'server' : $options{client} || $options{pull} ? 'client' : 'peer', $process);
    return $tunnel if !$process;
    my $peers = eval { [$serves ? vpn_clients(vpn_management(\%options, 'status 3') // vpn_status_file(\%options)) : vpn_far_end(\%options)] };
    die $@ if !$peers && !is_fault($@);
    return { %{$tunnel}, $peers ? (peers => $peers) : (unread => $@->{why}) };
}

sub vpn_openvpn {
    my ($processes, %work);
    for my $kind ('', 'server', 'client') {
        for my $name (vpn_configs("/etc/openvpn/$kind")) {
            $work{"openvpn $kind/$name"} = sub { vpn_openvpn_tunnel($kind, $name, $processes) };
        }
    }
    absent('there is no config of OpenVPN') if !%work;
    $processes = vpn_processes();
    my $answers = run_in_workers(\%work, $QUESTION_WAIT * 0.75);
    return { own => [map { $_->{local} } net_own_addresses()], tunnels => [map { $_->{facts} // unreadable($_->{why}) } @{$answers}{ sort keys %work }] };
}

# Returns one column as {device}{public key} => value. `wg show dump` must never be used, since it prints private keys.
sub vpn_wg {
    my ($column) = @_;
    my %values;
    for my $line (split /^/mx, output_of('wg', ['show', 'all', $column])) {
        my ($device, $key, $value) = $line =~ m{\A([^\t]+)\t([A-Za-z0-9+/]{43}=|[(]none[)])(?:\t(.*))?\n\z}x
          or unreadable('wg printed a form that Bascule does not know');
        $values{$device}{$key} = $value;
    }
    return \%values;
}

# A peer is `fixed` if this node connects to it, or a network is behind it.
sub vpn_wg_peers {
    my ($device, $allowed) = @_;
    my @calls  = grep { /^\s*Endpoint\s*=/imx } split /^\s*\[/mx, file_text("/etc/wireguard/$device.conf") // '';
    my %called = map { /^\s*PublicKey\s*=\s*(\S{44})/imx ? ($1 => 1) : () } @calls;
    my @peers;
    for my $key (sort keys %{$allowed}) {
        my @routes = grep { m{/}x } split ' ', $allowed->{$key};
        my @hosts  = map { m{\A(?|([0-9.]+)/32|([0-9a-f:]+)/128)\z}x ? $1 : () } @routes;
        push @peers, { id => $key, fixed => flag($called{$key} || @routes > @hosts), @hosts ? (address => $hosts[0]) : () };
    }
    return \@peers;
}

# A session ends 180 s after its handshake, and an idle tunnel makes no new one. A ping does, even where it is not answered.
sub vpn_wireguard {
    my ($own, $allowed, $keepalive, $shaken) = map { vpn_wg($_) } qw(public-key allowed-ips persistent-keepalive latest-handshakes);
    my %tunnels = map { $_ => vpn_tunnel($_, "wg-quick\@$_", 'peer', $own->{$_}) } keys %{$own}, vpn_configs('/etc/wireguard');
    absent('there is no WireGuard device') if !%tunnels;
    my @quiet;
    for my $device (sort keys %{$own}) {
        for my $peer (@{ $tunnels{$device}{peers} = vpn_wg_peers($device, $allowed->{$device} || {}) }) {
            my ($at) = ($shaken->{$device}{ $peer->{id} } // '') =~ /\A([0-9]+)\z/x or unreadable('wg left out a handshake');
            my ($every) = ($keepalive->{$device}{ $peer->{id} } // '') =~ /\A([0-9]+)\z/x;
            $peer->{state}  = time - $at <= 180 + ($every // 0) ? 'up' : $every ? 'down' : 'idle';
            $peer->{silent} = time - $at if $at && $peer->{state} eq 'down';
            push @quiet, { peer => $peer, address => $peer->{address}, from => $device } if $peer->{state} eq 'idle' && $peer->{address} && ($at || $peer->{fixed});
        }
    }
    @quiet = ((grep { $_->{peer}{fixed} } @quiet), grep { !$_->{peer}{fixed} } @quiet);
    $#quiet = 15 if @quiet > 16;
    my @results = net_reach_all('wireguard', @quiet);
    $shaken = vpn_wg('latest-handshakes') if @quiet;
    for my $one (@quiet) {
        $one->{peer}{state} = shift(@results) eq 'ok' || time - ($shaken->{ $one->{from} }{ $one->{peer}{id} } // 0) <= 180 ? 'up' : 'down';
    }
    return { own => [sort map { keys %{$_} } values %{$own}], tunnels => [@tunnels{ sort keys %tunnels }] };
}

$QUESTION{openvpn}   = { run => \&vpn_openvpn };
$QUESTION{wireguard} = { run => \&vpn_wireguard };

1;
