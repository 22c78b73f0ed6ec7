using Synod.Objects.FileStorage.Blobs;

namespace Synod.Objects.FileStorage.Tests;

public sealed class BlobDirectoryTests : IDisposable
{
    private const ulong Tid = 0x040d_eb70_887b_7a99;

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-blobs-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("bushy", 0x0c60, "0x00/0x00/0x00/0x00/0x00/0x00/0x0c/0x60/0x040deb70887b7a99.blob")]
    [InlineData("lawn", 0x0c60, "0x0c60/0x040deb70887b7a99.blob")]
    [InlineData("lawn", 5, "0x05/0x040deb70887b7a99.blob")]
    public void Both_layouts_are_found_with_and_without_their_marker(string layout, ulong oid, string path)
    {
        var expected = Path.Combine(_directory, path);
        Directory.CreateDirectory(Path.GetDirectoryName(expected)!);
        Assert.Equal(expected, BlobDirectory.Open(_directory).PathOf(oid, Tid));
        File.WriteAllText(Path.Combine(_directory, ".layout"), layout);
        Assert.Equal(expected, BlobDirectory.Open(_directory).PathOf(oid, Tid));
    }

    [Fact]
    public void Blobs_are_written_in_the_bushy_layout_only()
    {
        BlobDirectory.Create(_directory);
        Assert.Equal("bushy", File.ReadAllText(Path.Combine(_directory, ".layout")));
        File.WriteAllText(Path.Combine(_directory, ".layout"), "lawn");
        Assert.Throws<FileStorageException>(() => BlobDirectory.Create(_directory));
        File.WriteAllText(Path.Combine(_directory, ".layout"), "wood");
        Assert.Throws<FileStorageException>(() => BlobDirectory.Open(_directory));
    }
}
