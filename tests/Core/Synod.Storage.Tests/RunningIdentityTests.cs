using Synod.Contracts;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Storage.Tests;

/// <summary>A running node verifies and repairs its identity files on the real disk.</summary>
public sealed class RunningIdentityTests : IDisposable
{
    private static readonly DirectoryRecord Own = DirectoryRecord.Fresh(new DataIdentity(1), 7, new NodeId(1), "n1");
    private static readonly string[] Copies = ["identity", "identity-copy"];

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("synod-identity-");
    private readonly LockedDirectory _files;
    private readonly DataDirectory _directory;
    private readonly IDisk _verifier;

    public RunningIdentityTests()
    {
        _files = Create("data", Own, out _directory);
        _verifier = _files.OpenDisk();
        Assert.Empty(Verify()!);
    }

    [Theory]
    [InlineData("changed", 1)]
    [InlineData("changed", 2)]
    [InlineData("deleted", 2)]
    [InlineData("old", 2)]
    public void Damaged_copies_get_their_bytes_back(string damage, int copies)
    {
        var old = File.ReadAllBytes(PathOf(Copies[0]));
        _directory.Save(Own with { Active = true }, Wait);
        var sound = File.ReadAllBytes(PathOf(Copies[0]));
        foreach (var path in Copies[..copies].Select(PathOf))
        {
            File.WriteAllBytes(path, damage == "old" ? old : [.. sound[..30], 0, .. sound[31..]]);
            if (damage == "deleted")
            {
                File.Delete(path);
            }
        }
        Assert.Equal(
            Copies[..copies],
            Verify()!.Where(static found => found.Obstacle is null).Select(static found => found.File));
        Assert.All(Copies, copy => Assert.Equal(sound, File.ReadAllBytes(PathOf(copy))));
        Assert.Empty(Verify()!);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_save_is_neither_taken_for_damage_nor_undone()
    {
        var saves = Task.Run(() =>
        {
            for (var number = 1U; number <= 100; number++)
            {
                _directory.Save(Own with { Incarnation = number }, Wait);
                Thread.Yield();
            }
        });
        while (!saves.IsCompleted)
        {
            Assert.Empty(Verify() ?? []);
        }
        await saves;
        Assert.Empty(Verify()!);
        Assert.Equal(100U, new DataDirectory(_files.OpenDisk()).Record!.Incarnation);
    }

    [Fact]
    public void Nothing_is_written_beside_the_identity_of_another_node()
    {
        using var other = Create("other", Own with { Identity = new DataIdentity(2) }, out _);
        File.WriteAllBytes(PathOf(Copies[0]), File.ReadAllBytes(Path.Combine(other.Path, Copies[0])));
        File.Delete(PathOf(Copies[1]));
        Assert.Equal(2, Verify()!.Count(static found => found.Obstacle is not null));
        Assert.Equal(new DataIdentity(2), new DataDirectory(_files.OpenDisk()).Record!.Identity);
        Assert.False(File.Exists(PathOf(Copies[1])));
    }

    [Fact]
    public void Nothing_is_written_into_an_emptied_directory_that_another_node_has_locked()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }
        Array.ForEach(Directory.GetFiles(_files.Path), File.Delete);
        using var other = new LockedDirectory(_files.Path);
        Assert.Equal(2, Verify()!.Count(static found => found.Obstacle is not null));
        Assert.Throws<DirectoryRefusedException>(() => _directory.Save(Own, Wait));
        Assert.Empty(other.OpenDisk().List());
    }

    public void Dispose()
    {
        _files.Dispose();
        _root.Delete(recursive: true);
    }

    private static void Wait() => Thread.Yield();

    private IReadOnlyList<IdentityDamage>? Verify() => _directory.Verify(_verifier, Wait);

    private string PathOf(string name) => Path.Combine(_files.Path, name);

    private LockedDirectory Create(string name, DirectoryRecord record, out DataDirectory directory)
    {
        var files = new LockedDirectory(Path.Combine(_root.FullName, name));
        directory = new DataDirectory(files.OpenDisk());
        directory.Save(record, Wait);
        return files;
    }
}
