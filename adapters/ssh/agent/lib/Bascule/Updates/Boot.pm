package Bascule::Updates::Boot;

# What an upgrade means for the next boot: whether one is due, and the room for kernels.

use strict;
use warnings;
use utf8;

use Fcntl qw(O_RDONLY);
use POSIX ();

use Bascule::Answers qw(flag one_line);
use Bascule::Commands qw(command ok);
use Bascule::Exporter qw(import);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Settings qw($ROOT);
use Bascule::Updates::Apt qw(obstacle);
use Bascule::Updates::Kernels qw(boot_id installed_kernels kernel_in_package kernel_that_boots running_kernel uptime);
use Bascule::Updates::Needrestart qw(needrestart_answer);

our @EXPORT_OK = qw($REBOOT_NOTE boot_facts esp_uuids reboot_verdict space_obstacles upgrade_space);

my $MEBIBYTE = 1_048_576;
# The packages that an update of this boot has installed, and that take effect only at the next one.
our $REBOOT_NOTE = '/run/bascule-update-reboot';

# Kernels are left out of what packages have asked for, since a new one is no reason while another is pinned.
sub packages_asking_for_reboot {
    my @noted = split ' ', file_text($REBOOT_NOTE) // '';
    return @noted if !defined file_text('/run/reboot-required');
    my @asking = split ' ', file_text('/run/reboot-required.pkgs') // '';
    return (@noted, '/run/reboot-required') if !@asking;
    return (@noted, grep { !kernel_in_package($_) } @asking);
}

# Returns whether a reboot is due (undef if that is unknown), and the reasons.
sub reboot_verdict {
    my ($boots, @packages) = @_;
    my $needrestart = needrestart_answer();
    my %reasons = map { one_line($_) => 1 } @packages, packages_asking_for_reboot(), $needrestart ? @{ $needrestart->{rebootFor} } : ();
    $reasons{"kernel $boots"} = 1 if defined $boots && $boots ne running_kernel();
    return (defined $boots || %reasons ? flag(scalar keys %reasons) : undef, [sort keys %reasons]);
}

sub boot_facts {
    my ($due, $reasons) = reboot_verdict(kernel_that_boots(installed_kernels()));
    my $needrestart = needrestart_answer();
    delete $needrestart->{rebootFor} if $needrestart;
    return (rebootDue => $due, rebootFor => $reasons, needrestart => $needrestart, bootId => boot_id(), uptime => uptime());
}

sub free_bytes_at {
    my ($path) = @_;
    my $said = command('stat', ['-f', '-c', '%a %S', "$ROOT$path"]);
    return ok($said) && $said->{out} =~ /\A(\d+)[ ](\d+)$/x ? $1 * $2 : undef;
}

sub esp_uuids { return (file_text('/etc/kernel/proxmox-boot-uuids') // '') =~ /^([0-9A-Fa-f]{4}-[0-9A-Fa-f]{4})\s*$/mgx }

# proxmox-boot-tool leaves its ESPs unmounted, and a mount of ours could make its own fail. So this reads the count of free
# clusters that FAT32 keeps in its information sector.
sub free_bytes_on_esp {
    my ($uuid) = @_;
    sysopen my $disk, "$ROOT/dev/disk/by-uuid/$uuid", O_RDONLY or return;
    (sysread($disk, my $start, 65_536) // 0) == 65_536 or return;
    my ($sector, $per_cluster, $info_sector, $type) = unpack '@11 v C @48 v @82 a5', $start;
    my $info = $info_sector * $sector;
    return if $type ne 'FAT32' || $info + 512 > length $start;
    my ($signature, $free) = unpack '@484 a4 V', substr $start, $info, 512;
    return $signature eq 'rrAa' && $free != 0xFFFF_FFFF ? $free * $per_cluster * $sector : undef;
}

# The largest of that kind in /boot is the guess for a new one.
sub largest_in_boot {
    my ($kind, $otherwise) = @_;
    my @files = map { /\A(\Q$kind\E-[\w.+~-]+)\z/x ? "$ROOT/boot/$1" : () } folder_names('/boot');
    return $otherwise if !@files;
    my ($largest) = sort { $b <=> $a } command('stat', ['-c', '%s', @files])->{out} =~ /^(\d+)$/mgx;
    return $largest // $otherwise;
}

# Many packages build the initrd anew, which is written beside the old one. So /boot needs room even without a new kernel.
sub upgrade_space {
    my ($has_work, $new_kernels, $bytes) = @_;
    my $initrd = largest_in_boot('initrd.img', 80 * $MEBIBYTE);
    my $kernels = $new_kernels * ($initrd + largest_in_boot('vmlinuz', 15 * $MEBIBYTE));
    return [
        { place => '/', free => free_bytes_at('/'), needed => $has_work ? 256 * $MEBIBYTE + $bytes : 0 },
        { place => '/boot', free => free_bytes_at('/boot'), needed => $has_work ? $initrd + $kernels : 0 },
        map { { place => "ESP $_", free => scalar free_bytes_on_esp($_), needed => $kernels } } esp_uuids(),
    ];
}

sub space_obstacles {
    my ($space) = @_;
    return map {
        obstacle('no-space', sprintf('%s has %d MiB free, and the upgrade needs %d MiB', $_->{place}, $_->{free} / $MEBIBYTE, POSIX::ceil($_->{needed} / $MEBIBYTE)),
            'make room on the node, as by removing old kernels: apt autoremove')
    } grep { defined $_->{free} && $_->{free} < $_->{needed} } @{$space};
}

1;
