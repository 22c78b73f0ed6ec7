using System.Text;
using Synod.Engine.Membership;
using Synod.Node.Logging;
using Synod.Node.Settings;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Node.Directories;

/// <summary>
/// Keeps the first list of members as text, because the identity file has only its hash. The note tells changed
/// addresses from a wrong directory. A directory from before format 8 can lack it.
/// </summary>
internal sealed class FounderNote(NodeSetup setup, DirectoryRecord record)
{
    public const string Remedy = "If the machines have new addresses, bring the old ones back, and move one member at "
        + "a time with synod member update. Or stop all, run synod recover on the newest one, and add the others again.";

    private const string FileName = "initial-cluster";

    private readonly IFileSystem _files = setup.Machine.Files;
    private readonly string _path = Path.Combine(setup.Settings.DataDirectory, FileName);

    /// <summary>The peer URL of a stopped member, by its stored list or else by the note; null without both.</summary>
    public static string? PeerUrlIn(IFileSystem files, string directory, DirectoryRecord record) =>
        MemberListCodec.Read(record.MemberList)?.Find(record.Node)?.PeerUrl
        ?? Read(files, Path.Combine(directory, FileName))?.Find(each => each.Name == record.Name)?.PeerUrl.ToString();

    /// <summary>Whether the directory is that of a cluster of one, whose peer address may have changed.</summary>
    public bool IsLoneMember() => record.Members.Count == 1 && setup.Settings.InitialCluster.Count == 1
        && (Read() is not { } first || HasSameToken(first));

    /// <summary>What the operator needs if the settings give another id than the directory has.</summary>
    public string Advice() => Read() switch
    {
        { } first when !HasSameToken(first) => "It began with another cluster token.",
        [var only] => $"It began with --initial-cluster {TextOf([only])}.",
        { } first => $"It began with --initial-cluster {TextOf(first)}. {Remedy}",
        null => record.Members.Count == 1 ? "It began as a cluster of one." : Remedy,
    };

    /// <summary>Call it at each start, with the lock of the directory.</summary>
    public void Update()
    {
        var settings = setup.Settings;
        if (_files.IsInMemory || settings.Discovery is not null)
        {
            return;
        }
        if (MemberListCodec.Read(record.MemberList) is { } stored)
        {
            WarnIfAllHaveMoved([.. Cluster.ClusterInquiry.AddressesOf(stored.Members)]);
            return;
        }
        try
        {
            if (record.ClusterId == settings.ClusterId && Read()?.SequenceEqual(settings.InitialCluster) != true)
            {
                _files.Write(_path, [Encoding.UTF8.GetBytes(TextOf(settings.InitialCluster) + "\n")]);
            }
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            setup.Log.FounderNoteFailed(e.Message); // A node with a full disk must still start.
        }
    }

    private static string TextOf(IEnumerable<ClusterMember> members) =>
        string.Join(',', members.Select(static member => $"{member.Name}={member.PeerUrl}"));

    /// <summary>A stored list overrides the settings, so such a node starts, and calls the old addresses.</summary>
    private void WarnIfAllHaveMoved(List<ClusterMember> stored)
    {
        var given = setup.Settings.InitialCluster;
        if (stored.Count > 1 && given.Count > 1 && !stored.IntersectBy(given.Select(PlaceOf), PlaceOf).Any())
        {
            var members = TextOf(stored);
            setup.Log.StoredAddressesDiffer(members, Remedy);
        }

        static NodeUrl PlaceOf(ClusterMember member) => member.PeerUrl with { IsTls = false };
    }

    private bool HasSameToken(List<ClusterMember> first) =>
        (setup.Settings with { InitialCluster = first }).ClusterId == record.ClusterId;

    private List<ClusterMember>? Read() => Read(_files, _path);

    /// <summary>Null if the note is missing or incomplete.</summary>
    private static List<ClusterMember>? Read(IFileSystem files, string path)
    {
        if (files.IsInMemory || files.ReadAll(path) is not [.. var line, (byte)'\n'])
        {
            return null;
        }
        List<ClusterMember> members = [];
        foreach (var entry in Encoding.UTF8.GetString(line).Split(','))
        {
            if (entry.Split('=', 2) is not [var name, var text] || !NodeUrl.TryParsePeer(text, out var url, out _))
            {
                return null;
            }
            members.Add(new(name, url));
        }
        return members;
    }
}
