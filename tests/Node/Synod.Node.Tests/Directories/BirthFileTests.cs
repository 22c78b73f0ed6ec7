using Synod.Contracts;
using Synod.Node.Directories;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Node.Tests.Directories;

/// <summary>Copies and moves on the real file system.</summary>
public sealed class BirthFileTests : IDisposable
{
    private static readonly DataIdentity s_identity = new(7);

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("synod-birth-");
    private readonly LocalFileSystem _files = new();

    public BirthFileTests()
    {
        Directory.CreateDirectory(PathOf("data"));
        File.WriteAllText(PathOf("data/progress"), "");
        Assert.False(In("data").IsCopy());
        In("data").Renew();
        AwaitLaterBirths();
    }

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public void A_directory_that_is_renamed_written_or_given_other_rights_is_no_copy()
    {
        Directory.Move(PathOf("data"), PathOf("moved"));
        File.AppendAllText(PathOf("moved/progress"), "more");
        File.SetAttributes(PathOf("moved/birth"), FileAttributes.ReadOnly);
        File.SetAttributes(PathOf("moved/birth"), FileAttributes.Normal);
        Assert.False(In("moved").IsCopy());
    }

    [Fact]
    public void A_copy_is_recognized_until_it_is_recorded_as_the_original()
    {
        Copy("data", "copy");
        Assert.True(In("copy").IsCopy());
        In("copy").Renew();
        Assert.False(In("copy").IsCopy());
    }

    [Fact]
    public void A_copy_that_keeps_the_times_of_its_files_is_recognized()
    {
        Copy("data", "copy");
        foreach (var file in Directory.GetFiles(PathOf("data")).Select(static path => new FileInfo(path)))
        {
            File.SetCreationTimeUtc(PathOf($"copy/{file.Name}"), file.CreationTimeUtc);
            File.SetLastWriteTimeUtc(PathOf($"copy/{file.Name}"), file.LastWriteTimeUtc);
        }
        Assert.True(In("copy").IsCopy());
    }

    [Fact]
    public void A_copy_of_an_earlier_run_is_recognized_when_it_overwrites_the_files()
    {
        Copy("data", "copy");
        In("data").Renew();
        File.WriteAllBytes(PathOf("data/birth"), File.ReadAllBytes(PathOf("copy/birth")));
        Assert.True(In("data").IsCopy());
    }

    [Fact]
    public void The_new_files_of_a_refilled_store_are_no_copy()
    {
        File.Delete(PathOf("data/progress"));
        File.WriteAllText(PathOf("data/progress"), "");
        Assert.True(In("data").IsCopy());
        Assert.False(In("data", store: new DataIdentity(8)).IsCopy());
    }

    private string PathOf(string name) => Path.GetFullPath(Path.Combine(_root.FullName, name));

    private BirthFile In(string name, DataIdentity? store = null) =>
        new(_files, PathOf(name), s_identity, [(PathOf($"{name}/progress"), store ?? s_identity)]);

    private void Copy(string from, string to)
    {
        Directory.CreateDirectory(PathOf(to));
        Array.ForEach(["birth", "progress"], file => File.Copy(PathOf($"{from}/{file}"), PathOf($"{to}/{file}")));
    }

    /// <summary>On Linux a birth is a time, and the clock for files advances only every few milliseconds.</summary>
    private void AwaitLaterBirths()
    {
        var last = _files.BirthOf(PathOf("data/birth"));
        Assert.True(last is not null, "The file system of the temporary directory cannot tell copies.");
        for (var probe = 0; OperatingSystem.IsLinux() && !(_files.BirthOf(PathOf($"probe-{probe}")) > last);)
        {
            Thread.Sleep(1); // No event shows when the clock of the file system advances.
            File.WriteAllText(PathOf($"probe-{++probe}"), "");
        }
    }
}
