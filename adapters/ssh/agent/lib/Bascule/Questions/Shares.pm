package Bascule::Questions::Shares;

# The question about NFS and CIFS mounts: only stat touches them, each in a process of its own.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(absent flag one_line unreadable);
use Bascule::Commands qw(command failure_reason);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw(%PROGRAM $QUESTION_WAIT);
use Bascule::Storage::Config qw(enabled_storages);
use Bascule::Workers qw(run_in_workers);

$PROGRAM{stat} = '/usr/bin/stat';

my $SHARES_AT_ONCE = 64;

# Returns the mounted shares by path. If two mounts have the same path, the later one counts.
sub shares_mounted {
    my %mounts;
    for my $line (split /\n/x, file_text('/proc/self/mountinfo') // absent('there is no list of mounts')) {
        my @fields = $line =~ m{\A(?:[^ ]+[ ]){4}([^ ]+)[ ].*?[ ]-[ ]([^ ]+)[ ]([^ ]*)[ ](.*)\z}x or unreadable('the list of mounts has a line of another form');
        my ($path, $type, $source, $options) = map { s/\\([0-3][0-7]{2})/chr oct $1/gerx } @fields;
        delete $mounts{$path};
        next if $type !~ /\A(?:nfs4?|cifs|smb3)\z/x;
        $mounts{$path} = { source => $source, soft => scalar("$type,$options," =~ /\Anfs.*,soft(?:err)?,/x) };
    }
    return \%mounts;
}

# Lists this node's storages that have a folder.
sub shares_storages {
    my @storages;
    for my $storage (enabled_storages(qw(nfs cifs dir))) {
        my %said = %{$storage};
        my ($type, $id) = @said{qw(type id)};
        my ($server, $export) = ($said{server} // '', $said{export} // $said{share} // '');
        push @storages, {
            id        => $id,
            path      => ($said{path} // "/mnt/pve/$id") =~ s{/+\z}{}rx,
            source    => { nfs => "$server:$export", cifs => "//$server/$export" }->{$type},
            unguarded => scalar($type eq 'dir' && ($said{is_mountpoint} // '0') =~ /\A(?:0|no|off|false)\z/x),
        };
    }
    return @storages;
}

# Returns [vmid, storage or folder] for each disk that a guest of this node uses now.
sub shares_disks {
    my @disks;
    for my $folder (qw(/etc/pve/lxc /etc/pve/qemu-server)) {
        for my $vmid (map { /\A([0-9]+)[.]conf\z/x } folder_names($folder)) {
            my $config = (file_text("$folder/$vmid.conf") // '') =~ s/^\[.*//msrx;
            my @values = grep { !/media=cdrom/x } $config =~ /^(?:rootfs|(?:mp|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]+):[ ]*(.+)$/gmx;
            push @disks, map { [$vmid, $_] } map { /\A(?:file=|volume=)?([^:,]+)/x } @values;
        }
    }
    return @disks;
}

# Finds the innermost mount that contains this path.
sub shares_holding {
    my ($mounts, $path) = @_;
    while (!$mounts->{$path}) { $path =~ s{/[^/]*\z}{}x or return }
    return $mounts->{$path};
}

sub shares_probe {
    my ($path) = @_;
    my $said = command('stat', ['-f', '-c', '%b', '--', $path =~ m{\A(/.*)\z}sx], { wait => $QUESTION_WAIT / 4 });
    return { state => 'hangs' } if $said->{late};
    return { state => 'ok' } if ($said->{code} // 1) == 0;
    return { state => 'stale' } if $said->{err} =~ /Stale[ ](?:NFS[ ])?file[ ]handle$/x;
    return { state => 'failed', why => failure_reason($said) =~ s/\A.*:[ ]|[ ][(]exit[ ]code[ ]1[)]\z//grx };
}

sub shares_facts {
    my $mounts   = shares_mounted();
    my @mounted  = keys %{$mounts};
    my @storages = shares_storages();
    $mounts->{ $_->{path} } //= { source => $_->{source} } for grep { $_->{source} } @storages;
    absent('there is no share') if !%{$mounts};
    unreadable('stat is not installed') if !-x $PROGRAM{stat};
    unreadable("there are more than $SHARES_AT_ONCE shares") if @mounted > $SHARES_AT_ONCE;
    my (%folder, %probes, @facts);
    for my $storage (@storages) {
        $folder{ $storage->{id} } = $storage->{path};
        my $mount = shares_holding($mounts, $storage->{path}) or next;
        push @{ $mount->{$_} }, one_line($storage->{id}) for 'storages', $storage->{unguarded} ? 'unguarded' : ();
    }
    for my $disk (shares_disks()) {
        my $mount = shares_holding($mounts, $folder{ $disk->[1] } // $disk->[1]) or next;
        $mount->{guests}{ $disk->[0] } = 1;
    }
    for my $path (@mounted) { $probes{$path} = sub { shares_probe($path) } }
    my $answers = run_in_workers(\%probes, $QUESTION_WAIT / 4);
    for my $path (sort keys %{$mounts}) {
        my ($mount, $answer) = ($mounts->{$path}, $answers->{$path} // { state => 'unmounted' });
        # A probe that could not be started says nothing of the share.
        unreadable($answer->{why}) if $answer->{state} eq 'failed';
        push @facts, {
            %{ $answer->{facts} // { state => $answer->{state} } },
            path      => one_line($path),
            source    => one_line($mount->{source}),
            soft      => flag($mount->{soft}),
            storages  => $mount->{storages} // [],
            unguarded => $mount->{unguarded} // [],
            guests    => [map { 0 + $_ } sort keys %{ $mount->{guests} }],
        };
    }
    return { mounts => \@facts };
}

$QUESTION{shares} = { run => \&shares_facts };

1;
