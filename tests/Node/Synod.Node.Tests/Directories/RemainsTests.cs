using Synod.Node.Directories;
using Synod.Storage.Disks;

namespace Synod.Node.Tests.Directories;

/// <summary>A directory with remains of a member founds no cluster. A prepared, empty one does.</summary>
public sealed class RemainsTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("synod-remains-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("registers")]
    [InlineData("state")]
    public void A_folder_of_a_store_counts_only_with_files_of_a_member(string folder)
    {
        var store = _root.CreateSubdirectory(folder);
        store.CreateSubdirectory("lost+found");
        File.WriteAllText(Path.Combine(store.FullName, "notes.txt"), "");
        Assert.False(NodeDirectory.HasRemains(new LocalFileSystem(), _root.FullName));

        File.WriteAllText(Path.Combine(store.FullName, "journal-1"), "");

        Assert.True(NodeDirectory.HasRemains(new LocalFileSystem(), _root.FullName));
    }
}
