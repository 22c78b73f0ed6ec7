using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Node.Cluster;

/// <summary>
/// The links of a node behind its <see cref="ProgressGate"/>. It gives the gate and the <see cref="ProgressLedger"/>
/// their lock, clock and files. Any thread may use it.
/// </summary>
internal sealed class ProgressLinks : IPeers, IAsyncDisposable
{
    private readonly IPeers _links;
    private readonly NodeId _self;
    private readonly Func<MemberList?> _members;
    private readonly ProgressLedger _ledger;
    private readonly ProgressGate _gate;
    private readonly Machine _machine;
    private readonly NodeFault _nodeFault;
    private readonly Lock _deciding = new();
    private readonly ProgressFiles _files;
    private readonly LinkedProcesses _linked;
    private readonly Loops _loops;
    private Action<string>? _fault;
    private bool _isStarted;
    private volatile bool _isOpen = true;

    public ProgressLinks(
        Machine machine, IPeers links, NodeId self, Func<MemberList?> members, NodeFault fault, ILogger log)
    {
        _machine = machine;
        _links = links;
        _self = self;
        _members = members;
        _nodeFault = fault;
        _files = new ProgressFiles(machine, TakeUnsaved, log);
        _linked = new LinkedProcesses(members);
        _loops = new Loops(machine, e => fault.Raise($"the progress of the journals cannot be reported: {e}"));
        _ledger = new ProgressLedger(self, machine.NextRandom(), members);
        _gate = new ProgressGate(_ledger);
    }

    /// <inheritdoc cref="ProgressLedger.WentBack"/>
    public StoreName? WentBack => _ledger.WentBack;

    /// <summary>Adds a store before its journal opens. Call <see cref="Close"/> before its files are closed.</summary>
    public void Open(StoreName store, DataIdentity directory, IDataFiles files) =>
        _files.Open(store, directory, files, saved =>
        {
            lock (_deciding)
            {
                _ledger.Open(store, directory, saved);
            }
        });

    /// <summary>Sends and saves the last progress of a store.</summary>
    public void Close(StoreName store)
    {
        Send(isLast: true);
        _files.Close(store);
    }

    /// <summary>The journal of a store is durable up to this record.</summary>
    /// <param name="store">The store.</param>
    /// <param name="upTo">The record.</param>
    /// <param name="isFirst">The journal has just been recovered.</param>
    public void Synced(StoreName store, ulong upTo, bool isFirst)
    {
        lock (_deciding)
        {
            _ledger.Synced(store, upTo);
            _gate.Advanced(store);
            if (isFirst && _isStarted)
            {
                _ledger.Judge();
            }
        }
        Send();
        if (isFirst)
        {
            ActOnLedger();
        }
    }

    /// <inheritdoc cref="ProgressLedger.Answer"/>
    public byte[]? Answer(byte[] inquiry)
    {
        lock (_deciding)
        {
            return _ledger.Answer(inquiry) ?? _linked.Answer(inquiry);
        }
    }

    /// <summary>
    /// Asks all members, before any store has a turn. The gate alone would let the node vote with the member that
    /// connects first, although another one knows more. A member that connects later can still stop the node.
    /// A directory that is a copy waits for all answers.
    /// </summary>
    /// <param name="inquiry">Asks the members.</param>
    /// <param name="setup">A silent member delays the start by one election timeout.</param>
    /// <param name="heard">Returns the newest list that a caller has brought, or null.</param>
    /// <param name="cancellation">Ends the start.</param>
    /// <exception cref="DirectoryRefusedException">A store went back in time.</exception>
    public async Task StartAsync(
        ClusterInquiry inquiry, NodeSetup setup, Func<MemberList?> heard, CancellationToken cancellation)
    {
        var roll = new RollCall(_self, _files.Identity, _members());
        await AskAllAsync();
        if (!_machine.Files.IsInMemory)
        {
            await new CopyCheck(setup, _files.OpenBirthFile()).RunAsync(roll, AskAllAsync, cancellation);
        }
        lock (_deciding)
        {
            _isStarted = true;
            _fault = _nodeFault.Raise;
        }
        _loops.RepeatShort(setup.Settings.HeartbeatInterval, () => Send());
        _loops.Start(_files.RunAsync);

        async Task AskAllAsync()
        {
            roll.Hear(heard());
            List<MemberEntry> asked = [];
            do
            {
                var members = roll.Others.Except(asked).ToList();
                asked.AddRange(members);
                using var patience = new Deadline(_machine, setup.Settings.ElectionTimeout, cancellation);
                var answers = await Task.WhenAll(members.Select(member => AskAsync(inquiry, member, patience.Token)));
                cancellation.ThrowIfCancellationRequested();
                foreach (var (witness, list) in answers.Where(static answer => answer.List is not null))
                {
                    roll.Take(witness, list!);
                }
                RefuseIfBehind();
            }
            while (roll.Others.Except(asked).Any());
        }
    }

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => _links.TrySend(to, lane, frame);

    public bool TrySend(NodeId to, PeerLane lane, FrameParts frame) => _links.TrySend(to, lane, frame);

    public LinkDelay DelayOf(NodeId peer, PeerLane lane) => _links.DelayOf(peer, lane);

    public void Hold() => _links.Hold();

    public void Flush() => _links.Flush();

    public void Refuse(NodeId peer, string reason) => _links.Refuse(peer, reason);

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        while (_links.TryTakeEvent(out e, upTo))
        {
            if (_isOpen && e.Kind == PeerEventKind.Frame && !ProgressGate.IsReport(e.Frame.Span))
            {
                return true;
            }
            _linked.Take(e);
            PeerEvent? passed;
            lock (_deciding)
            {
                passed = _gate.Take(e);
            }
            Send();
            ActOnLedger();
            if (passed is not null)
            {
                e = passed.Value;
                return true;
            }
        }
        return false;
    }

    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    private byte[]? TakeUnsaved(StoreName store)
    {
        lock (_deciding)
        {
            return _ledger.TakeUnsaved(store);
        }
    }

    private void RefuseIfBehind()
    {
        lock (_deciding)
        {
            _ledger.Judge();
            if (_ledger.Refusal is { } refusal)
            {
                throw refusal;
            }
        }
    }

    /// <returns>The directory and the list of the node at the member's address, as far as it has answered.</returns>
    private async Task<(DataIdentity Witness, MemberList? List)> AskAsync(
        ClusterInquiry inquiry, MemberEntry member, CancellationToken cancellation)
    {
        byte[] own;
        lock (_deciding)
        {
            own = _ledger.ReportFor(member.Id);
        }
        if (ClusterInquiry.AddressesOf([inquiry.Locate(member)]).FirstOrDefault() is not { } address)
        {
            return default;
        }
        var cluster = inquiry.AskAsync(address, [], cancellation);
        var answer = await inquiry.AskAsync(address, own, cancellation);
        lock (_deciding)
        {
            _ledger.Take(member.Id, DataIdentity.None, answer.Bytes.Span);
        }
        var witness = JournalProgress.Read(answer.Bytes.Span) is { } journals
            ? Array.Find(journals, each => each.Member == member.Id && each.Store == StoreName.Keys.Number).Directory
            : DataIdentity.None;
        return (witness, (await cluster).Report?.List);
    }

    /// <summary>Sends outside the lock, because the links can run the turn of another actor.</summary>
    private void Send(bool isLast = false)
    {
        IReadOnlyList<(NodeId To, PeerLane Lane, byte[] Report)> due;
        lock (_deciding)
        {
            due = _gate.TakeDue(_machine.Now, isLast);
        }
        for (var i = 0; i < due.Count; i++)
        {
            _links.TrySend(due[i].To, due[i].Lane, due[i].Report); // A lost report is repeated.
        }
    }

    private void ActOnLedger()
    {
        lock (_deciding)
        {
            _isOpen = _gate.IsOpen;
            if (_ledger.HasUnsaved)
            {
                _files.SaveSoon();
            }
        }
        if (WentBack is { } store && Interlocked.Exchange(ref _fault, null) is { } fault)
        {
            fault($"the {ProgressLedger.Describe(store)}. Start the node again: it moves the old files aside, and the "
                + "other members refill it");
        }
    }
}
