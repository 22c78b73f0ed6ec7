using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Paxos;
using Synod.Storage.Journals;

namespace Synod.Simulation.WholeNodes.Host;

/// <summary>
/// The connections behind the <see cref="ProgressGate"/>, with the clock and the files of its ledger.
/// </summary>
internal sealed class GatedLinks : IPeers
{
    private readonly NodeProcess _process;
    private readonly Connections _links;
    private readonly ProgressGate _gate;
    private readonly List<StoreName> _stores = [];

    public GatedLinks(NodeProcess process, Connections links, NodeId self, Func<MemberList?> members)
    {
        (_process, _links) = (process, links);
        Ledger = new ProgressLedger(self, process.Machine.Chance.Next(), members);
        _gate = new ProgressGate(Ledger);
    }

    public ProgressLedger Ledger { get; }

    /// <summary>How often a damaged journal was repaired.</summary>
    public int Repairs { get; private set; }

    /// <summary>Adds a store. Returns the options with which its journal must be opened.</summary>
    public JournalOptions Open(StoreName store, DataIdentity directory, bool mustExist)
    {
        var saved = new byte[ProgressLedger.SavedBytesMax];
        _process.Machine.Disk.ProgressOf(store).Read(saved);
        Ledger.Open(store, directory, saved);
        _stores.Add(store);
        return _process.World.Options.Journal with
        {
            Identity = directory,
            MustExist = mustExist,
            Observer = new Observer(this, store),
            VerifyPauseMin = _process.World.Bug == NodeBug.NoVerification ? null : _process.World.Options.VerifyPause,
        };
    }

    public void Send()
    {
        var due = _gate.TakeDue(_process.Clock.Read(_process.Scheduler.Now));
        for (var i = 0; i < due.Count; i++)
        {
            _links.TrySend(due[i].To, due[i].Lane, due[i].Report);
        }
    }

    public void Save()
    {
        foreach (var store in _stores)
        {
            if (Ledger.TakeUnsaved(store) is { } bytes)
            {
                _process.Machine.Disk.ProgressOf(store).Write(0, bytes);
            }
        }
    }

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => _links.TrySend(to, lane, frame);

    public void Refuse(NodeId peer, string reason) => _links.Refuse(peer, reason);

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        while (_links.TryTakeEvent(out e, upTo))
        {
            if (e.Kind == PeerEventKind.Frame && !ProgressGate.IsReport(e.Frame.Span) && _gate.IsOpen)
            {
                return true;
            }
            var passed = _gate.Take(e);
            Send();
            StopIfBehind();
            if (passed is not null)
            {
                e = passed.Value;
                return true;
            }
        }
        return false;
    }

    private void StopIfBehind()
    {
        if (Ledger.WentBack is { } store && _process.IsServing)
        {
            Save();
            _process.Stop($"the store {store} went back in time");
        }
    }

    private void Synced(StoreName store, ulong upTo, bool isFirst)
    {
        if (_process.World.Bug == NodeBug.NoProgressReports)
        {
            return;
        }
        Ledger.Synced(store, upTo);
        _gate.Advanced();
        if (isFirst && _process.IsServing)
        {
            Ledger.Judge();
            StopIfBehind();
        }
        Send();
    }

    private sealed class Observer(GatedLinks links, StoreName store) : IJournalObserver
    {
        public void Opened(ulong lastRecord) => links.Synced(store, lastRecord, isFirst: true);

        public void Synced(ulong upTo) => links.Synced(store, upTo, isFirst: false);

        public void Damaged(string file, string why) => links._process.Machine.Say($"{store}: {file}: {why}");

        public void Repaired()
        {
            links.Repairs++;
            links._process.Machine.Say($"{store}: the journal is repaired");
        }

        public void SnapshotDamaged() => links._process.Machine.Say($"{store}: a snapshot is damaged");
    }
}
