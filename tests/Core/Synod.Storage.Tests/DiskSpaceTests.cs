using Synod.Storage.Disks;

namespace Synod.Storage.Tests;

public sealed class DiskSpaceTests
{
    /// <summary>The default data directories are relative. On Windows, such a path has no letter of a drive.</summary>
    [Fact]
    public void A_relative_path_is_measured_like_its_full_one()
    {
        var files = new LocalFileSystem();
        Assert.InRange(files.SpaceOf(".").FreeBytes, 1, files.CapacityOf(Environment.CurrentDirectory));
    }

    /// <summary>Otherwise a lost disk would be reported with the space of its drive.</summary>
    [Fact]
    public void A_missing_directory_has_no_space() =>
        Assert.ThrowsAny<IOException>(() => DiskSpace.Of(Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}")));
}
