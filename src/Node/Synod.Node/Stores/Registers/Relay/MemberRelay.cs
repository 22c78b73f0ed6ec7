using System.Text;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>What a <see cref="MemberRelay"/> gets from its host.</summary>
/// <param name="Self">This node.</param>
/// <param name="Run">A random number that is different for each node and each start.</param>
/// <param name="ElectionTimeout">All times of the relay follow from it.</param>
/// <param name="Voters">Returns the voters now.</param>
/// <param name="IsMember">Whether a node is a voter or a learner now.</param>
/// <param name="IsServing">Whether the registers of this node take requests.</param>
/// <param name="Wake">Causes a turn.</param>
internal sealed record RelayEnvironment(
    NodeId Self, ulong Run, TimeSpan ElectionTimeout, Func<IReadOnlyList<NodeId>> Voters, Func<NodeId, bool> IsMember,
    Func<bool> IsServing, Action Wake)
{
    public Func<ClientAdvice> Advice { get; init; } = static () => ClientAdvice.Use;
}

/// <summary>
/// The actor behind <see cref="IMemberRelay"/>. Each process numbers its tracked messages, and each status repeats the
/// numbers that its sender knows. A majority has seen an acknowledged message, so a member that hears a majority learns
/// its number. A member that hears no majority assumes that it has missed messages.
/// </summary>
internal sealed class MemberRelay : IMemberRelay
{
    private const int EventsPerTurn = 256;

    private readonly RelayEnvironment _host;
    private readonly RelayLinks _links;
    private readonly RelayCalls _calls;
    private readonly MessageNumbers _numbers;
    private readonly RelayForwarding _forwarding;
    private readonly List<RelayPeer> _peers = [];
    private readonly TimeSpan _silenceMax;
    private volatile IRelayReceiver? _receiver;
    private volatile string _note = "";
    private volatile RelayView _view;
    private IReadOnlyList<NodeId> _voters = [];
    private ulong _lastNumber;
    private Instant _statusAt;
    private bool _isViewOutdated;

    public MemberRelay(RelayEnvironment host, RelayLinks links)
    {
        (_host, _links, _silenceMax) = (host, links, 3 * host.ElectionTimeout);
        _calls = new RelayCalls(host.Run, patience: host.ElectionTimeout / 2, _silenceMax, host.Wake);
        _numbers = new MessageNumbers(reportFor: 10 * _silenceMax);
        _forwarding = new RelayForwarding(host, _peers);
        _view = new RelayView(host.Self, [new RelayMember(host.Self, false, "")], 0, false, false);
    }

    public RelayView View => _view;

    public bool TakesClients => _host.IsServing() && _host.Advice() != ClientAdvice.CutOff
        && !(_host.Advice() == ClientAdvice.Leave && (!_view.HasMajority || _view.Members.Any(CanTakeOver)));

    public void Attach(IRelayReceiver receiver, string note)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Encoding.UTF8.GetByteCount(note), RelayLimits.NoteBytesMax);
        (_receiver, _note) = (receiver, note);
    }

    public Task<RelayResult> SendAsync(ReadOnlyMemory<byte> message, bool isTracked)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(message.Length, RelayLimits.MessageBytesMax);
        return _calls.Add(new RelayCall(message, isTracked));
    }

    /// <summary>Returns when the next turn is due if no input comes.</summary>
    public Instant Turn(Instant now)
    {
        _voters = _host.Voters();
        // This comes before the frames. After a pause of this process, old frames would hide the silence.
        foreach (var peer in _peers)
        {
            if (peer.Status is not null && now - peer.HeardAt > _silenceMax)
            {
                Lose(now, peer);
            }
        }
        var taken = 0;
        for (; taken < EventsPerTurn && _links.TryTakeForRelay(out var e); taken++)
        {
            Take(now, e);
        }
        if (_isViewOutdated || now >= _statusAt)
        {
            UpdateView();
        }
        if (now >= _statusAt)
        {
            SendStatus(now);
        }
        while (_calls.TryTakeNext(now, out var call, out var ticket))
        {
            Send(call, ticket);
        }
        _peers.ForEach(static peer => peer.Flush());
        var next = Instant.Min(_statusAt, _calls.EndComplete(now, IsMajority));
        return taken == EventsPerTurn || _calls.CanSend ? now : next;
    }

    /// <summary>Ends all messages. No turn may run or follow.</summary>
    public void Stop()
    {
        _view = _view with { HasMajority = false, Members = [new RelayMember(_host.Self, false, _note)] };
        _calls.Close();
        _receiver?.Missed();
    }

    /// <summary>A member without a note has no port for clients.</summary>
    private bool CanTakeOver(RelayMember member) =>
        member.Id != _host.Self && member is { IsServing: true, Note.Length: > 0 };

    private bool IsMajority(IEnumerable<NodeId> members) => 2 * members.Count(_voters.Contains) > _voters.Count;

    private bool IsMajorityWith(Func<RelayPeer, bool> counts) =>
        IsMajority(_peers.Where(counts).Select(static peer => peer.Id).Append(_host.Self));

    private void Take(Instant now, PeerEvent e)
    {
        if (_peers.Find(known => known.Id == e.From) is not { } peer)
        {
            _peers.Add(peer = new RelayPeer(e.From, _links, _host.Run)); // The links admit only members.
        }
        if (e.Kind != PeerEventKind.Frame)
        {
            peer.IsLinked = e.Kind == PeerEventKind.LinkUp;
            (peer.IsLate, _statusAt) = (false, now);
            _calls.LinkDown(peer);
            Lose(now, peer);
        }
        else if (RelayPacket.Read(e.Frame, out var run) is { } items)
        {
            (peer.Run, peer.HeardAt) = (run, now);
            items.ForEach(item => Take(now, peer, item));
        }
        else
        {
            _links.Refuse(e.From, "malformed packet (relay): the peer speaks another format or the network damaged it");
        }
    }

    private void Take(Instant now, RelayPeer peer, RelayItem item)
    {
        switch (item.Kind)
        {
            case RelayItemKind.Answer:
                _calls.TakeAnswer(peer, item.Ticket, item.Bytes);
                break;
            case RelayItemKind.Status:
                TakeStatus(now, peer, item);
                break;
            case RelayItemKind.Message:
                TakeMessage(now, peer, item);
                break;
            case RelayItemKind.Unheard:
                _forwarding.TakeRequest(now, peer, item);
                break;
            case RelayItemKind.Forwarded when !Hears(item.Origin):
                TryDeliver(now, item.Origin, item, out _);
                break;
            default:
                break;
        }
    }

    /// <summary>The messages of such a process can be on their way. Its own status shows a gap.</summary>
    private bool Hears(ulong run) =>
        run == _host.Run || _peers.Exists(peer => peer.Status is not null && peer.Run == run);

    private void TakeStatus(Instant now, RelayPeer peer, RelayItem status)
    {
        var hasMissed = _numbers.Advance(now, peer.Run, status.Number, isDirect: true) > 0;
        foreach (var (run, number) in status.Witnessed.Where(each => !Hears(each.Run)))
        {
            hasMissed |= _numbers.Advance(now, run, number, isDirect: false) > 0;
        }
        if (hasMissed)
        {
            _receiver?.Missed();
        }
        peer.Status = status;
        _isViewOutdated = true;
    }

    private void TakeMessage(Instant now, RelayPeer peer, RelayItem message)
    {
        var isTracked = message.Number > 0;
        if (isTracked)
        {
            _forwarding.Forward(peer, message);
        }
        var isDelivered = TryDeliver(now, peer.Run, message, out var answer);
        if (isDelivered || isTracked) // This node is a witness of the number in any case.
        {
            peer.Add(new RelayItem(RelayItemKind.Answer, message.Ticket, 0, answer));
        }
    }

    private bool TryDeliver(Instant now, ulong run, RelayItem message, out ReadOnlyMemory<byte> answer)
    {
        var isNew = _numbers.TryAdmit(now, run, message.Ticket);
        var unknown = _numbers.Advance(now, run, message.Number, isDirect: message.Kind == RelayItemKind.Message);
        if (unknown > (isNew ? 1UL : 0))
        {
            _receiver?.Missed();
        }
        answer = default;
        if (isNew && _receiver is { } receiver)
        {
            answer = receiver.Receive(message.Bytes);
        }
        return isNew;
    }

    /// <summary>
    /// A peer that was lost a short time ago does not count, even if it is back. It may have restarted, and the peer
    /// that is lost now may have been the only witness of its last messages.
    /// </summary>
    private void Lose(Instant now, RelayPeer peer)
    {
        if (peer.Status is null)
        {
            return;
        }
        (peer.Status, peer.UnsteadyUntil) = (null, now + (2 * _silenceMax));
        UpdateView();
        if (_view.HasMajority && _voters.Contains(peer.Id)
            && !IsMajorityWith(other => other.Status is not null && other.UnsteadyUntil <= now))
        {
            _receiver?.Missed();
        }
    }

    private void UpdateView()
    {
        var (before, heard) = (_view, _peers.FindAll(static peer => peer.Status is not null));
        var hasMajority = IsMajorityWith(heard.Contains);
        var members = heard.ConvertAll(
            static peer => new RelayMember(peer.Id, peer.Status!.Value.IsServing, peer.Status.Value.Note));
        var isServing = _host.IsServing() && hasMajority && _host.Advice() != ClientAdvice.CutOff
            && (_host.Advice() == ClientAdvice.Use || !members.Exists(CanTakeOver));
        members.Add(new RelayMember(_host.Self, isServing, _note));
        _view = new RelayView(
            _host.Self, [.. members.OrderBy(static member => member.Id)], _voters.Count, hasMajority,
            HasOlderMember: false);
        _isViewOutdated = false;
        if (before.HasMajority && !_view.HasMajority)
        {
            _receiver?.Missed();
        }
        if (!before.Members.SequenceEqual(_view.Members))
        {
            _receiver?.MembersChanged(before);
        }
    }

    private void SendStatus(Instant now)
    {
        _statusAt = now + (_host.ElectionTimeout / 4);
        _peers.RemoveAll(peer => !peer.IsLinked && !_host.IsMember(peer.Id));
        var status = new RelayItem(RelayItemKind.Status, 0, _lastNumber, default)
        {
            IsServing = _view.Members.Single(member => member.Id == _host.Self).IsServing,
            Note = _note,
            Witnessed = _numbers.Report(now),
        };
        _peers.ForEach(peer => peer.Add(status));
        _forwarding.Renew(now);
    }

    private void Send(RelayCall call, ulong ticket)
    {
        var item = new RelayItem(RelayItemKind.Message, ticket, call.IsTracked ? ++_lastNumber : 0, call.Message);
        foreach (var peer in _peers)
        {
            if (peer.IsLinked)
            {
                peer.Add(item);
                call.Awaited.Add(peer);
            }
        }
        call.Answered.Add(_host.Self);
        call.Answers.Add(_receiver?.Receive(call.Message) ?? default);
    }
}
