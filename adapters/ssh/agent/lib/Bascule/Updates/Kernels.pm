package Bascule::Updates::Kernels;

# The kernels of the node: which are installed, which one runs and which one boots next.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(unreadable);
use Bascule::Exporter qw(import);
use Bascule::Node::Files qw(file_text first_line_of folder_names);

our @EXPORT_OK = qw(
    boot_id installed_kernels kernel_in_package kernel_that_boots kernels_after packages_needing_reboot pinned_kernel
    running_kernel uptime
);

sub running_kernel { return first_line_of('/proc/sys/kernel/osrelease') // unreadable('the running kernel is unknown') }

# Returns the release of the kernel in that package, or nothing for any other package.
sub kernel_in_package {
    my ($name) = @_;
    return if $name =~ /-(?:dbg|dbgsym|template)\z/x;
    return $name =~ /\A(?:proxmox-kernel|pve-kernel|linux-image)-(\d+[.]\d+[.]\d.*?)(?:-signed|-unsigned)?\z/x;
}

# The boot loaders pass over the copies that dpkg and people leave beside a kernel.
sub installed_kernels { return map { /\Avmlinuz-(\d[\w.+~-]*)\z/x } grep { !/(?:[.](?:dpkg-\w+|old|sig)|~)\z/x } folder_names('/boot') }

sub kernels_after {
    my ($upgrade) = @_;
    my %kernels = map { $_ => 1 } installed_kernels();
    delete @kernels{ map { kernel_in_package($_->{name}) } @{ $upgrade->{remove} } };
    $kernels{$_} = 1 for map { kernel_in_package($_->{name}) } @{ $upgrade->{install} };
    return keys %kernels;
}

# A pin for the next boot wins over one for good.
sub pinned_kernel { return first_line_of('/etc/kernel/next-boot-pin') // first_line_of('/etc/kernel/proxmox-boot-pin') }

# Where proxmox-boot-tool keeps ESPs, it copies only the kernels of Proxmox to them, and those added or pinned by hand.
sub kernels_in_boot_menu {
    my (@releases) = @_;
    return @releases if !defined file_text('/etc/kernel/proxmox-boot-uuids');
    my %by_hand = map { $_ => 1 } map { split ' ', file_text("/etc/kernel/$_") // '' } qw(proxmox-boot-manual-kernels proxmox-boot-pin next-boot-pin);
    return grep { /-pve/x || $by_hand{$_} } @releases;
}

sub kernel_that_boots {
    my (@installed) = @_;
    my @releases = kernels_in_boot_menu(@installed);
    my $pinned = pinned_kernel();
    return $pinned if defined $pinned && grep { $_ eq $pinned } @releases;
    my %padded = map { $_ => s/(\d+)/sprintf '%09d', $1/gerx } @releases;
    my ($newest) = sort { $padded{$b} cmp $padded{$a} } @releases;
    return $newest;
}

# A new build of the running kernel has the same release, so comparing releases would miss it.
sub packages_needing_reboot {
    my (@names) = @_;
    my $running = running_kernel();
    return grep { /\A(?:intel-microcode|amd64-microcode|dbus|dbus-broker)\z/x || grep { $_ eq $running } kernel_in_package($_) } @names;
}

sub uptime { return int(first_line_of('/proc/uptime') // unreadable('the uptime is unknown')) }

sub boot_id { return first_line_of('/proc/sys/kernel/random/boot_id') // unreadable('the id of this boot is unknown') }

1;
