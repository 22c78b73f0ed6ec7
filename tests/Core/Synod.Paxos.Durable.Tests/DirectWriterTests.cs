using System.Diagnostics;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using Synod.Storage.Disks;

namespace Synod.Paxos.Durable.Tests;

[SupportedOSPlatform("linux")]
[Trait("System", "Linux")]
public sealed class DirectWriterTests
{
    private const int FileBytes = 4 << 20;
    private const int Sector = 512;

    [Fact]
    public void An_append_keeps_all_earlier_bytes_and_changes_only_unused_ones_after_it()
    {
        var directory = Directory.CreateTempSubdirectory("synod-direct-");
        try
        {
            using var disk = new LinuxDisk(directory.FullName);
            var files = new[] { Create(disk, "a"), Create(disk, "b") };
            var positions = new int[files.Length];
            var random = new Random(1);
            for (var step = 0; step < 300; step++)
            {
                var which = random.Next(8) == 0 ? 1 : 0;
                var (handle, expected) = files[which];
                var bytes = new byte[step == 100 ? (2 << 20) + Sector : Sector * random.Next(1, 12)];
                random.NextBytes(bytes);
                // Some writes replace earlier bytes, so that a remembered block would be out of date.
                var isAppend = step == 100 || positions[which] < bytes.Length || random.Next(5) > 0;
                var at = isAppend ? positions[which] : positions[which] - bytes.Length;
                positions[which] = at + bytes.Length;
                disk.Write(handle, bytes, at, unusedAfter: isAppend ? FileBytes - positions[which] : 0);
                bytes.CopyTo(expected, at);
            }
            foreach (var (handle, expected) in files)
            {
                var actual = new byte[FileBytes + 1];
                Assert.Equal(FileBytes, RandomAccess.Read(handle, actual, 0));
                Assert.True(actual.AsSpan(0, FileBytes).SequenceEqual(expected));
                handle.Dispose();
            }
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public void An_append_keeps_used_bytes_that_follow_it_in_its_block()
    {
        var directory = Directory.CreateTempSubdirectory("synod-direct-");
        try
        {
            using var disk = new LinuxDisk(directory.FullName);
            using var handle = disk.OpenFile(disk.PathOf("a"), create: true);
            var used = Enumerable.Repeat((byte)1, Sector).ToArray();
            disk.Write(handle, used, 2 * Sector, unusedAfter: 0);
            disk.Write(handle, used, 0, unusedAfter: Sector);
            var actual = new byte[AlignedMemory.BlockBytes];
            Assert.Equal([.. used, .. new byte[Sector], .. used], actual[..RandomAccess.Read(handle, actual, 0)]);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    /// <summary>Most file systems refuse the unaligned write, which shows that it has bypassed the cache.</summary>
    [Theory]
    [Trait("Category", "System")]
    [InlineData(0)]
    [InlineData(1)]
    public void A_direct_write_succeeds_exactly_where_that_of_dd_does(int offset)
    {
        var directory = Directory.CreateTempSubdirectory("synod-direct-");
        try
        {
            using var disk = new LinuxDisk(directory.FullName);
            using var handle = Create(disk, "a").Handle;
            var block = AlignedMemory.Allocate(AlignedMemory.BlockBytes).Span;
            using var dd = Process.Start(new ProcessStartInfo("dd")
            {
                ArgumentList =
                {
                    "if=/dev/zero", $"of={disk.PathOf("a")}", $"bs={block.Length}", "count=1", $"seek={offset}",
                    "oflag=direct,seek_bytes", "conv=notrunc",
                },
                RedirectStandardError = true,
            })!;
            dd.WaitForExit();
            Assert.Equal(dd.ExitCode == 0, new DirectWriter().TryWriteBlocks(handle, block, offset));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static (SafeFileHandle Handle, byte[] Expected) Create(LinuxDisk disk, string name)
    {
        var handle = disk.OpenFile(disk.PathOf(name), create: true);
        disk.WriteAligned(handle, AlignedMemory.Allocate(FileBytes).Span, 0);
        return (handle, new byte[FileBytes]);
    }
}
