package Bascule::Questions::Ceph;

# The question about a Ceph that Proxmox does not run: monitors and key are those of its storage.

use strict;
use warnings;
use utf8;

use JSON::PP ();

use Bascule::Answers qw(absent one_line unreadable);
use Bascule::Commands qw(command ok);
use Bascule::Fields qw(is_number);
use Bascule::Questions::Network qw(net_ip);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw(%PROGRAM $QUESTION_WAIT $ROOT);
use Bascule::Storage::Config qw(enabled_storages);
use Bascule::Workers qw(run_in_workers);

$PROGRAM{ceph} = '/usr/bin/ceph';

my $CEPHS_AT_ONCE = 16;
my $CEPH_DETAILS  = 100;

# Lists the enabled storages of this node that name their own monitors.
sub ceph_storages {
    my @storages;
    for my $said (grep { $_->{monhost} } enabled_storages(qw(rbd cephfs))) {
        my ($id) = $said->{id} =~ /\A([A-Za-z][\w.-]*)\z/ax or next;
        my @monitors = sort map { net_ip($_) && /:/x ? "[$_]" : $_ } grep { length } split /[,;\s]+/x, $said->{monhost};
        push @storages, { id => $id, type => $said->{type}, monitors => join(',', @monitors), user => $said->{username} || 'admin' };
    }
    return @storages;
}

# Connects the way Proxmox does. If the storage has no Ceph config none is read, since the node's belongs to another Ceph.
sub ceph_connection {
    my ($storage)  = @_;
    my ($monitors) = $storage->{monitors} =~ /\A([\w\[][\w.:,\[\]-]*)\z/ax or unreadable('its monhost has a form that Bascule does not know');
    my ($user)     = $storage->{user} =~ /\A([\w.\@-]+)\z/ax or unreadable('its username has a form that Bascule does not know');
    my $files = "$ROOT/etc/pve/priv/ceph/$storage->{id}";
    my ($option, $key) = $storage->{type} eq 'rbd' ? ('--keyring', "$files.keyring") : ('--keyfile', "$files.secret");
    return (
        '--conf', -e "$files.conf" ? "$files.conf" : '/dev/null',
        '-m', $monitors, '--name', "client.$user",
        -e $key ? ($option, $key) : ('--auth_client_required', 'none'),
        '--connect-timeout', int($QUESTION_WAIT / 4) || 1, '--format', 'json',
    );
}

# The error text of ceph never leaves the node, because it quotes a key that it cannot parse.
sub ceph_failure {
    my ($said) = @_;
    return { state => 'denied' } if $said->{err} =~ /^Error[ ](?:EACCES|EPERM)\b/mx;
    # With a wrong key, ceph may retry until it times out, although the monitor has answered.
    return { state => 'rejected' } if $said->{err} =~ /\[errno[ ](?:1|13)\]|handle_auth_bad_method/x;
    return { state => 'silent' } if $said->{late} || $said->{err} =~ /timed[ ]out|\[errno[ ]110\]/x;
    my ($errno) = $said->{err} =~ /\[errno[ ]([0-9]{1,3})\]/x;
    return { state => 'failed', why => 'ceph failed' . (defined $errno ? " with errno $errno" : '') . ': check monhost and the key file of the storage' };
}

# Picks the named fields, but only those that hold plain values.
sub ceph_values {
    my ($from, @names) = @_;
    my %values = map { $_ => $from->{$_} } grep { defined $from->{$_} } @names;
    for my $name (keys %values) {
        if    (JSON::PP::is_bool($values{$name})) { next }
        elsif (ref $values{$name})                { delete $values{$name} }
        elsif (!is_number($values{$name}))        { $values{$name} = one_line($values{$name}) }
    }
    return \%values;
}

sub ceph_check {
    my ($check) = @_;
    my @details = map { ceph_values($_, 'message') } @{ $check->{detail} || [] };
    splice @details, $CEPH_DETAILS if @details > $CEPH_DETAILS;
    return { %{ ceph_values($check, qw(severity muted)) }, summary => ceph_values($check->{summary}, 'message'), detail => \@details };
}

sub ceph_selected_fields {
    my ($status, $health) = @_;
    my ($pgmap, $fsmap, $osdmap) = @{$status}{qw(pgmap fsmap osdmap)};
    return {
        %{ ceph_values($status, 'fsid') },
        health       => { %{ ceph_values($health, 'status') }, checks => { map { one_line($_) => ceph_check($health->{checks}{$_}) } keys %{ $health->{checks} } } },
        osdmap       => ceph_values($osdmap->{osdmap} || $osdmap, qw(num_osds num_up_osds num_in_osds)),
        quorum_names => [map { one_line($_) } @{ $status->{quorum_names} || [] }],
        monmap       => ceph_values($status->{monmap}, 'num_mons'),
        mgrmap       => ceph_values($status->{mgrmap}, qw(available num_standbys)),
        fsmap        => { %{ ceph_values($fsmap, 'up:standby') }, by_rank => [map { ceph_values($_, 'status') } @{ $fsmap->{by_rank} || [] }] },
        pgmap        => {
            %{ ceph_values($pgmap, qw(bytes_used bytes_total degraded_objects recovering_objects_per_sec)) },
            pgs_by_state => [map { ceph_values($_, qw(state_name count)) } @{ $pgmap->{pgs_by_state} || [] }],
        },
    };
}

sub ceph_status_by {
    my ($storage)  = @_;
    my @connection = ceph_connection($storage);
    my $wait       = { wait => $QUESTION_WAIT * 0.4 };
    my $said       = command('ceph', [@connection, 'status'], $wait);
    return ceph_failure($said) if !ok($said);
    my $status = eval { JSON::PP->new->decode($said->{out}) } // unreadable('ceph printed no whole JSON');
    my $health = $status->{health};
    # Only `health detail` names the disks.
    if (%{ $health->{checks} }) {
        $health = eval { JSON::PP->new->decode(command('ceph', [@connection, 'health', 'detail'], $wait)->{out}) } // $health;
    }
    return { state => 'ok', status => ceph_selected_fields($status, $health) };
}

# Each storage is tried in turn, since the key of one may have more rights than that of another.
sub ceph_status_of {
    my (@storages) = @_;
    my $answer;
    for my $storage (@storages) {
        $answer = { %{ ceph_status_by($storage) }, user => one_line($storage->{user}) };
        last if $answer->{state} eq 'ok' || $answer->{state} eq 'silent';
    }
    return $answer;
}

sub ceph_external {
    my (%storages, %work, @facts);
    push @{ $storages{"ceph $_->{monitors}"} }, $_ for ceph_storages();
    absent('no storage is on an external Ceph') if !%storages;
    unreadable('ceph is not installed') if !-x $PROGRAM{ceph};
    unreadable("there are more than $CEPHS_AT_ONCE external Ceph clusters") if keys %storages > $CEPHS_AT_ONCE;
    for my $name (keys %storages) { $work{$name} = sub { ceph_status_of(@{ $storages{$name} }) } }
    my $answers = run_in_workers(\%work, $QUESTION_WAIT * 0.9);
    for my $name (sort { $storages{$a}[0]{id} cmp $storages{$b}[0]{id} } keys %storages) {
        my $answer = $answers->{$name}{facts} // { state => 'failed', why => $answers->{$name}{why} };
        push @facts, { %{$answer}, storages => [map { $_->{id} } @{ $storages{$name} }] };
    }
    return \@facts;
}

$QUESTION{ceph} = { run => \&ceph_external };

1;
