using Synod.Engine.Membership;
using Synod.Node.Directories;
using Synod.Node.Machines;
using Synod.Node.Stores;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Node.Backup;

/// <summary>The locked directories of a member that becomes a cluster of its own, after a majority is lost.</summary>
internal sealed class Survivor : IDisposable
{
    private readonly Machine _machine;
    private readonly List<IDataFiles> _locks = [];
    private readonly List<NodeDirectory> _logs = [];

    /// <exception cref="DirectoryRefusedException">A directory is in use, damaged, or was never admitted.</exception>
    public Survivor(Machine machine, string path)
    {
        _machine = machine;
        try
        {
            Open(path, "take another survivor");
            StoreKinds.OwnDirectories(machine.Files, path).ForEach(
                own => Open(own, "take another survivor, or move this directory away: the group then begins empty"));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public DirectoryRecord Record => _logs[0].Record;

    /// <inheritdoc cref="FounderNote.PeerUrlIn"/>
    public string? PeerUrl => FounderNote.PeerUrlIn(_machine.Files, _locks[0].Path, Record);

    /// <inheritdoc cref="QuorumRecovery.MayBeIncomplete"/>
    public bool MayBeIncomplete => _logs.Exists(static log => QuorumRecovery.MayBeIncomplete(log.Record));

    /// <summary>Whether its cluster has placed content, so that other members can have the only copies.</summary>
    public bool HasOnlyShare => MemberListCodec.Read(Record.MemberList) is { ContentCopies: not 0 };

    /// <param name="peerUrl">Where new members will reach it.</param>
    /// <param name="revisions">See <see cref="Recovery.Bump"/>.</param>
    /// <param name="code">The stores whose numbers this program can move. The directory may lack some.</param>
    /// <inheritdoc cref="Recovery.RunAsync"/>
    public Task<long> RecoverAsync(string peerUrl, long? revisions, IEnumerable<StorePlan> code)
    {
        var root = _locks[0];
        var held = from plan in code
                   let path = StoreKinds.Of(plan.Name)!.OwnDirectory(root.Path, plan.Name) ?? root.Path
                   join files in _locks on path equals files.Path
                   select (plan, files);
        return Recovery.RunAsync(_machine, root, Prepare, revisions, [.. held]);

        void Prepare()
        {
            foreach (var log in _logs)
            {
                var origin = QuorumRecovery.OriginAfter(log.Record, _machine.NextRandom());
                log.Save(QuorumRecovery.Prepare(log.Record, peerUrl, origin));
            }
            BirthFile.Confirm(_machine.Files, root.Path); // A recovery may begin with a copy.
        }
    }

    public void Dispose() => _locks.ForEach(static files => files.Dispose());

    private void Open(string path, string remedy)
    {
        if (_machine.Files.DirectoryExists(path))
        {
            _locks.Add(_machine.Files.Lock(path));
            _logs.Add(new NodeDirectory(_machine, _locks[^1]));
            if (_logs[^1].Identity.Record is { Active: true })
            {
                return;
            }
        }
        throw new DirectoryRefusedException($"{path} is not the data directory of an admitted member; {remedy}");
    }
}
