package Bascule::Files::VmFiles;

# The current files of a VM, through its guest agent.

use strict;
use warnings;
use utf8;

use Fcntl qw(S_IMODE);
use MIME::Base64 ();

use Bascule::Answers qw(fault flag one_line visible);
use Bascule::Commands qw(failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Files::Entries qw(kind_of);
use Bascule::Files::Paths qw(path_of);
use Bascule::Files::Trees qw($LISTED);
use Bascule::Files::Versions qw(shown_bytes);
use Bascule::Guests::Config qw($KIND);
use Bascule::Guests::Running qw(inside must_run);
use Bascule::Registry qw(%VERB);

our @EXPORT_OK = qw($CHECK_IN_VM $VM_FILE_LIMIT must_look_in_vm run_in_vm_folder serve_vms vm_place);

# The node mounts nothing of a VM. All that it knows of these files is the VM's own word, and decides only what is
# done in that VM.
our $VM_FILES = <<'END_OF_VM_FILES';
#include vm-files.sh
END_OF_VM_FILES
$VM_FILES =~ s/^[ ]*\#.*\n//gmx;

our $VM_FILE_LIMIT = 8_388_608;
our $CHECK_IN_VM   = 'check it inside the VM';

# Lets a verb of containers serve VMs too, with other subs as its `run` and `probe`.
sub serve_vms {
    my ($verb, %for_vms) = @_;
    $VERB{$verb}{vms} = 1;
    for my $mode (keys %for_vms) {
        my $for_containers = $VERB{$verb}{$mode};
        $VERB{$verb}{$mode} = sub { return ($KIND eq 'VM' ? $for_vms{$mode} : $for_containers)->(@_) };
    }
    return;
}

sub vm_place {
    my ($vmid, $path) = @_;
    must_run($vmid);
    my ($relative, $above, $name) = $path =~ m{\A/((?:(.*)/)?([^/]*))\z}xs;
    return { vmid => $vmid, point => '', relative => $relative, shown => visible($path, 4000),
        parent => '/' . ($above // ''), name => $name eq '' ? q{.} : $name };
}

# Runs vm-files.sh in the folder of a place. The result also has `told`, with the bytes of each word that it printed.
sub run_in_vm_folder {
    my ($place, $action, $words, $stdin) = @_;
    my @argv   = ('sh', '-c', $VM_FILES, 'sh', $action, $place->{parent}, @{$words});
    my $result = inside($place->{vmid}, \@argv, { stdin => $stdin, wait => 60 });
    my %told   = $result->{out} =~ m{^([a-z0-9]{1,10})[ ]([A-Za-z0-9+/=]*)$}gmx;
    return { %{$result}, out => '', told => { map { $_ => MIME::Base64::decode_base64($told{$_}) } keys %told } };
}

# Looks at some names of the folder in one command, since each takes seconds. `more` is disks, contents, tree or ''.
# Returns {entries (by name), mount, free, has_folder, told}, or {real} if the path goes through a link.
sub look_in_vm {
    my ($place, $more, @names) = @_;
    my $result = run_in_vm_folder($place, 'look', [$more, $VM_FILE_LIMIT, @names]);
    my $told   = $result->{told};
    my ($nearest, $real) = split /\0/x, $told->{folder} // '';
    unreadable_in_vm($place, failure_reason($result)) if !ok($result) || !defined $real;
    if ($real ne $nearest) {
        my $rest = "/$place->{relative}" =~ s/\A\Q$nearest\E//rx;
        return { real => visible(($real eq '/' ? '' : $real) . $rest, 4000) };
    }
    my $mount = vm_mount_of($place, $told->{mounts} // '');
    my ($blocks, $block_size) = ($told->{free} // '') =~ /\A([0-9]{1,15})[ ]([0-9]{1,9})\n/x;
    my $has_folder = $nearest eq $place->{parent};
    my %entries = map { $names[$_] => scalar vm_entry($place, $told->{"entry$_"}) } $has_folder ? 0 .. $#names : ();
    return { entries => \%entries, mount => $mount, has_folder => $has_folder, told => $told,
        free => defined $blocks ? $blocks * $block_size : undef };
}

sub must_look_in_vm {
    my ($place, @wanted) = @_;
    my $seen = look_in_vm($place, @wanted);
    return $seen if !defined $seen->{real};
    return fault('refused', 'nothing was done', "$place->{shown}: it goes through a symbolic link",
        "use the real path: $seen->{real}");
}

sub unreadable_in_vm {
    my ($place, $why) = @_;
    return fault('unavailable', 'nothing was read', "$place->{shown} cannot be read: $why", $CHECK_IN_VM);
}

# Returns nothing only for a name that is known to be missing.
sub vm_entry {
    my ($place, $said) = @_;
    $said //= 'the VM did not tell of it';
    return if $said eq "missing\n";
    my ($inode, $mode, $numbers) = $said =~ /\A([0-9]{1,20})[ ]([0-9a-f]{4})[ ]((?:[0-9]{1,15}[ ]){4}-?[0-9]{1,11})\n/x
      or unreadable_in_vm($place, one_line($said));
    my %entry = (ino => $inode, type => kind_of([0, 0, hex $mode]), mode => sprintf '%04o', S_IMODE(hex $mode));
    @entry{qw(links uid gid size mtime)} = map { $_ + 0 } split q{ }, $numbers;
    ($entry{sha256}) = $said =~ /^([0-9a-f]{64})[ ]/mx;
    return \%entry;
}

# As in containers, only what is on the guest's own disks is read: /proc and /run hold secrets that no backup has.
sub vm_mount_of {
    my ($place, $mountinfo) = @_;
    my $path = "/$place->{relative}";
    my %found;
    for my $line (split /\n/x, $mountinfo) {
        my @fields = $line =~ /\A\S+[ ]\S+[ ](\S+)[ ](\S+)[ ](\S+)[ ](r[ow]).*?[ ]-[ ](\S+)[ ](\S*)/ax or next;
        my %mount;
        @mount{qw(number root point access type source)} = map { s/\\([0-7]{3})/chr oct $1/gerx =~ s{/\z}{}rx } @fields;
        next if index("$path/", "$mount{point}/") != 0;
        %found = %mount if !%found || length $mount{point} >= length $found{point};
    }
    unreadable_in_vm($place, 'the VM does not tell its mounts') if !%found;
    fault('refused', 'nothing was done',
        "$place->{shown} is on " . one_line($found{type}) . ', not on a disk of the VM, so no backup of the VM has it',
        'name a file on its own disks')
      if $found{type} ne 'zfs' && $found{source} !~ m{\A/dev/}x;
    return { %found, path => $found{root} . substr $path, length $found{point} };
}

# Names the file system of a path as Proxmox's file restore does, so that the bot finds the same one in a backup.
sub vm_file_system {
    my ($place, $seen) = @_;
    my ($mount, $told) = @{$seen}{qw(mount told)};
    my $source = one_line($mount->{source});
    return { path => $place->{shown}, kind => 'zpool', names => [$source =~ m{\A([^/]+)}x] } if $mount->{type} eq 'zfs';
    my %answer = (path => visible($mount->{path}, 8000), kind => 'other', names => []);
    my @volume = $source =~ m{\A/dev/mapper/((?:[^-]|--)+)-((?:[^-]|--)+)\z}x;
    return { %answer, kind => 'lvm', names => [map { s/--/-/grx } @volume] } if @volume;
    for my $line (split /\n/x, $told->{devices} // '') {
        my ($name, $number, $sectors, $partition) = $line =~ /\A(\w+)[ ](\S+)[ ]([0-9]{1,12})[ ]([0-9]{1,3})\z/ax or next;
        # The source may be /dev/root, and btrfs makes up its device numbers.
        next if $number ne $mount->{number} && "/dev/$name" ne $source;
        my ($disk) = ($told->{serials} // '') =~ m{_drive-(scsi[0-9]{1,2})(?:-part[0-9]+)?[ ]->[ ][./]*\Q$name\E$}mx;
        return { %answer, bytes => $sectors * 512, disk => $disk,
            $partition ? (kind => 'part', names => ["$partition"]) : (kind => 'raw') };
    }
    return \%answer;
}

sub current_vm_place {
    my ($args) = @_;
    fault('refused', 'nothing was read', 'the snapshots and backups of a VM are never opened on a node',
        'take the file from a backup on a Backup Server')
      if $args->{volume} || ($args->{from} // 'live') ne 'live';
    return vm_place($args->{vmid}, path_of($args));
}

sub vm_entry_facts {
    my ($entry) = @_;
    return (from => 'live', %{$entry}{qw(type size mode uid gid mtime links)});
}

sub vm_file_versions {
    my ($args) = @_;
    my $place  = current_vm_place($args);
    my $seen   = look_in_vm($place, 'disks', $place->{name});
    my %answer = (vmid => $args->{vmid}, path => $place->{shown}, dataset => 'vm', volume => 'vm',
        versions => [], absent => 0, troubles => []);
    return { %answer, troubles => [{ from => 'live', why => 'it goes through a symbolic link', real => $seen->{real} }] }
      if defined $seen->{real};
    if (my $entry = $seen->{entries}{ $place->{name} }) {
        $answer{versions} = [{ class => 'live', vm_entry_facts($entry), sha256 => $entry->{sha256},
            identity => "inode $entry->{ino}" }];
    }
    return { %answer, mount => vm_file_system($place, $seen) };
}

# Returns the answer about one current entry, and what else the VM told.
sub read_vm_entry {
    my ($args, $more) = @_;
    my $place = current_vm_place($args);
    my $seen  = must_look_in_vm($place, $more, $place->{name});
    my $entry = $seen->{entries}{ $place->{name} }
      // fault('not-found', 'nothing was read', "there is no $place->{shown}", 'file.versions lists what there is',
        { reason => 'no-such-path' });
    return ({ vmid => $args->{vmid}, path => $place->{shown}, vm_entry_facts($entry) }, $seen->{told});
}

sub vm_file_stat {
    my ($args) = @_;
    my ($facts, $told) = read_vm_entry($args, $args->{list} ? 'tree' : '');
    # Only a complete list ends with a dot.
    my ($tree) = ($told->{tree} // '') =~ /\A(.*\0|)[.]\z/xs or return $facts;
    my %targets = $tree =~ m{\G[.]/([^\0]+)\0([^\0]*)\0}gx;
    return $facts if keys %targets > $LISTED;
    my @below = map { +{ path => visible($_, 4000), $targets{$_} eq '' ? () : (target => visible($targets{$_}, 4000)) } }
      sort keys %targets;
    return { %{$facts}, below => \@below };
}

sub vm_file_show {
    my ($args) = @_;
    my ($facts, $told) = read_vm_entry($args, 'contents');
    my $key = { file => 'text', symlink => 'target', directory => 'names' }->{ $facts->{type} } // return $facts;
    my $bytes = $told->{$key};
    unreadable_in_vm({ shown => $facts->{path} }, 'the VM did not send its contents')
      if !defined $bytes || $key eq 'text' && $bytes !~ s/[.]\z//x;
    return { %{$facts}, target => visible($bytes, 4000) } if $key eq 'target';
    return { %{$facts}, shown_bytes($bytes, $facts->{size}) } if $key eq 'text';
    my @rows;
    while ($bytes =~ m{\G([0-9a-f]{4})[ ]([0-9]{1,15})[ ][.]/([^/]+)/\n}gx) {
        my ($mode, $size, $name) = ($1, $2, $3);
        push @rows, { name => visible($name, 300), type => kind_of([0, 0, hex $mode]), size => $size + 0 };
    }
    my @sorted = sort { $a->{name} cmp $b->{name} } @rows;
    return { %{$facts}, names => [splice @sorted, 0, 1000], whole => flag(@rows <= 1000) };
}

serve_vms('file.versions', run => \&vm_file_versions);
serve_vms('file.stat',     run => \&vm_file_stat);
serve_vms('file.show',     run => \&vm_file_show);

1;
