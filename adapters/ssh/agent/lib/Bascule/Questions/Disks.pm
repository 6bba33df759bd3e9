package Bascule::Questions::Disks;

# The question about disks: serial numbers and bays from what udev and the kernel remember, so no disk is woken.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(absent one_line);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Registry qw(%QUESTION);

sub pools_udev {
    my ($folder) = @_;
    my ($number) = (file_text("$folder/dev") // '') =~ /\A([0-9]+:[0-9]+)$/x or return '';
    return file_text("/run/udev/data/b$number") // '';
}

# An enclosure names its slots; an NVMe disk is in the PCI slot that has its address.
sub pools_bay {
    my ($dev) = @_;
    my ($bay) = map { /\Aenclosure_device:(.+)\z/x } folder_names("/sys/block/$dev/device");
    return $bay if defined $bay;
    my ($address) = (file_text("/sys/block/$dev/device/address") // '') =~ /\A([0-9a-f:]+)[.][0-7]$/x or return;
    my ($slot) = grep { (file_text("/sys/bus/pci/slots/$_/address") // '') eq "$address\n" } folder_names('/sys/bus/pci/slots');
    return defined $slot ? "PCI slot $slot" : undef;
}

sub pools_disks {
    my @disks;
    for my $dev (map { /\A((?:sd|vd)[a-z]+|nvme[0-9]+n[0-9]+)\z/x } folder_names('/sys/block')) {
        my $udev  = pools_udev("/sys/block/$dev");
        my $parts = join "\n", map { pools_udev("/sys/block/$dev/$_") } grep { /\A$dev/x } folder_names("/sys/block/$dev");
        my %said  = $udev =~ /^E:(\w+)=(.+)$/gmx;
        # For a SAS disk, ID_SERIAL_SHORT is its world wide name and not the serial number on its label.
        my %label = (serial => $said{ID_SCSI_SERIAL} // $said{SCSI_IDENT_SERIAL} // $said{ID_SERIAL_SHORT}, bay => scalar pools_bay($dev));
        push @disks, {
            ids    => [map { one_line($_) } $udev =~ m{^S:disk/by-id/(.+)$}gmx, $parts =~ m{^S:disk/by-partuuid/(.+)$}gmx],
            places => [map { one_line($_) } $dev, $udev =~ m{^S:disk/by-(?:path|vdev)/(.+)$}gmx],
            map { $_ => one_line($label{$_}) } grep { defined $label{$_} } keys %label,
        };
    }
    return @disks ? { disks => \@disks } : absent('there is no disk');
}

$QUESTION{disks} = { run => \&pools_disks };

1;
