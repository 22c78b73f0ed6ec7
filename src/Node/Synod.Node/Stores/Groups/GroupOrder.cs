using Microsoft.Extensions.Logging;
using Synod.Hosting;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Groups;

/// <summary>Checks that a group has the same number as at earlier starts, and as on the other members.</summary>
internal sealed class GroupOrder(GroupOptions group, ILogger log)
{
    public const string FileName = "number";

    private const string Remedy =
        "Give all members the same state machines and databases in the same order, and add new ones at the end";

    private readonly Dictionary<string, string> _namesByPeer = new(StringComparer.Ordinal);
    private volatile string? _conflict;

    /// <summary>The last disagreement with a peer, in one line; null if there was none.</summary>
    public string? Conflict => _conflict;

    /// <summary>
    /// Journal and snapshots carry the number, so they would count as damaged under another one. The file is synced,
    /// because a start without the group's setting finds the group by it.
    /// </summary>
    /// <exception cref="NodeStartException">The group has run with another number.</exception>
    public void CheckAndRecord(Machine machine, NodeDirectory directory)
    {
        var stored = NumberIn(directory.Files.OpenDisk());
        if (stored != 0 && stored != group.Number && (directory.Record.Active || directory.IsRestored))
        {
            throw new NodeStartException(
                $"{group.Name} is number {group.Number} now, but number {stored} in {directory.Files.Path}. {Remedy}");
        }
        if (stored != group.Number)
        {
            new OfflineFiles(machine).Write(directory.Files, FileName, [(byte)group.Number]);
        }
    }

    /// <summary>Reports a peer that has another name for this number, once for each name.</summary>
    public void Report(string peer, string name)
    {
        if (_namesByPeer.GetValueOrDefault(peer) != name)
        {
            _namesByPeer[peer] = name;
            var conflict = $"number {group.Number} is {group.Name} here, but {name} on {peer}. {Remedy}";
            _conflict = conflict;
            log.IdentityRefused(peer, conflict);
        }
    }

    private static byte NumberIn(IDisk disk)
    {
        Span<byte> stored = [0];
        if (disk.List().Contains(FileName))
        {
            disk.Read(FileName, 0, stored);
            disk.Close(FileName);
        }
        return stored[0];
    }
}
