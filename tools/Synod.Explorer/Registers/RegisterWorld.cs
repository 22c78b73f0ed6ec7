using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Registers;

/// <summary>
/// A world for one register of CASPaxos. It runs the real classes. Proposers append letters to the value, delete it,
/// give up, try again and crash. Messages stay in the network, so each can arrive late, repeatedly or never.
/// </summary>
/// <remarks>
/// Acceptors write immediately, so their crashes matter only for the replay of patches. Questions that change no
/// acceptor (reads, and those of a collection) are one step: the question, the answer and its arrival.
/// </remarks>
public sealed partial class RegisterWorld : ISymmetricWorld
{
    private readonly RegisterWorldOptions _options;
    private readonly RegisterCodes _codes;
    private readonly RegisterHistory _history;
    private readonly NodeId[] _nodes;
    private readonly RegisterAcceptor[] _acceptors;
    private readonly RegisterNode[] _proposers;
    private readonly Client[] _clients;
    private readonly RegisterReaderRole _reader;
    private readonly RegisterCollector _collector;
    private readonly MessagePool _pool = new(keepsCopies: true);
    private readonly Symmetry _symmetry;
    private readonly int[] _onlyOne;
    private readonly Ballot[] _promised;
    private readonly Predicate<Ballot> _isAwaited;
    private ReadOnlyMemory<byte> _newProposer;
    private Ballot? _readFrom;
    private int _reads;
    private int _collections;
    private int _crashes;
    private Wonders _seen;

    /// <summary>The client of a proposer.</summary>
    /// <param name="Pending">The letter of the unfinished change, or 0.</param>
    /// <param name="Begun">The number of changes that were begun.</param>
    /// <param name="Attempts">The number of attempts.</param>
    private record struct Client(char Pending, int Begun, int Attempts);

    /// <summary>What happened in the last step.</summary>
    [Flags]
    private enum Wonders
    {
        None = 0,
        WrongRead = 1,
        WrongAnswer = 2,
        Read = 4,
        OneRoundTrip = 8,
        PromiseFell = 16,
        WrongValue = 32,
        BaseMissing = 64,
    }

    /// <summary>Creates the world in its initial state.</summary>
    public RegisterWorld(RegisterWorldOptions options)
    {
        Check.That(options.Changes.Count is >= 1 and <= 3 && options.Changes.Sum(letters => letters.Length) <= 7);
        Check.That(options.CollectionsMax is 0 or 1);
        Check.That(options.ConditionalProposers == 0 || options.Configuration.Voters.Count == 3);
        _options = options;
        var voters = options.Configuration.Voters;
        // The numbers of proposers differ in their last two bits, which the codes use.
        _nodes = [.. Enumerable.Range(1, options.Changes.Count).Select(i => new NodeId(64 + (uint)i))];
        _codes = new RegisterCodes(voters, _nodes, string.Concat(options.Changes));
        _history = new RegisterHistory(options.Configuration.Quorums);
        _acceptors = new RegisterAcceptor[voters.Count];
        _proposers = new RegisterNode[_nodes.Length];
        _clients = new Client[_nodes.Length];
        _reader = options.MakeReader(options.Configuration);
        _collector = options.MakeCollector(options.Configuration, _nodes);
        _symmetry = new Symmetry(voters.Count);
        _onlyOne = new int[voters.Count];
        _promised = new Ballot[voters.Count];
        _isAwaited = IsAwaited;
        Lanes =
        [
            .. SpaceTimeDiagram.LaneNames(("p", _nodes.Length), ("a", voters.Count)),
            .. options.ReadsMax > 0 ? ["reader"] : Array.Empty<string>(),
            .. options.CollectionsMax > 0 ? ["collector"] : Array.Empty<string>(),
        ];
        Reset(0);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Lanes { get; }

    /// <inheritdoc/>
    public bool IsSymmetric => _options.AcceptorsAreInterchangeable;

    /// <inheritdoc/>
    public void Reset(int initial)
    {
        Check.That(initial == 0);
        for (var place = 0; place < _acceptors.Length; place++)
        {
            _acceptors[place] = _options.MakeAcceptor(_options.Configuration.Voters[place]);
            _acceptors[place].Journal = _options.MakeJournal?.Invoke();
        }
        for (var i = 0; i < _proposers.Length; i++)
        {
            _proposers[i] = _options.MakeProposer(_nodes[i], _options.Configuration);
            _clients[i] = default;
        }
        var writer = new StateWriter();
        _proposers[0].Write(writer);
        _newProposer = writer.Written.ToArray();
        _reader.Begin();
        _collector.Begin(Ballot.None);
        _pool.Clear();
        _history.Clear();
        (_readFrom, _reads, _collections, _crashes, _seen) = (null, 0, 0, 0, Wonders.None);
        if (_options.StartsDeleted)
        {
            DeleteAtFirst();
        }
    }

    /// <inheritdoc/>
    public void Write(StateWriter writer) => Write(writer, null);

    /// <inheritdoc/>
    public void WriteSymmetric(StateWriter writer)
    {
        var places = OrderAcceptors(withProcesses: false);
        Write(writer, _symmetry.HasEqualParts ? OrderAcceptors(withProcesses: true) : places);
    }

    private int[] OrderAcceptors(bool withProcesses)
    {
        _symmetry.Clear();
        for (var place = 0; place < _acceptors.Length; place++)
        {
            var part = _symmetry.NextPart();
            _acceptors[place].Write(part);
            for (var i = 0; i < _pool.Count; i++)
            {
                if (RegisterCodes.From(_pool[i]) == place + 1)
                {
                    part.WriteNumber(RegisterCodes.WithFrom(_pool[i], 0));
                }
            }
            if (withProcesses)
            {
                // With this renaming a set of acceptors shows only whether it contains this acceptor.
                Array.Fill(_onlyOne, 1);
                _onlyOne[place] = 0;
                part.NewPlaces = _onlyOne;
                WriteProcesses(part);
                part.NewPlaces = null;
            }
        }
        return _symmetry.NewPlaces();
    }

    private void Write(StateWriter writer, int[]? newPlaces)
    {
        writer.NewPlaces = newPlaces;
        WriteProcesses(writer);
        writer.NewPlaces = null;
        for (var newPlace = 0; newPlace < _acceptors.Length; newPlace++)
        {
            _acceptors[newPlaces is null ? newPlace : _symmetry.At(newPlace)].Write(writer);
        }
        if (newPlaces is null)
        {
            _pool.Write(writer);
        }
        else
        {
            _pool.WriteRenamed(writer, code => RegisterCodes.From(code) is var from and > 0
                ? RegisterCodes.WithFrom(code, newPlaces[from - 1] + 1)
                : code);
        }
    }

    private void WriteProcesses(StateWriter writer)
    {
        for (var i = 0; i < _proposers.Length; i++)
        {
            writer.Write(IsOver(i));
            if (!IsOver(i))
            {
                writer.WriteByte((byte)_clients[i].Pending);
                writer.WriteByte((byte)_clients[i].Begun);
                writer.WriteByte((byte)_clients[i].Attempts);
                _proposers[i].Write(writer);
            }
        }
        _history.Write(writer);
        writer.WriteByte((byte)((_readFrom.HasValue ? 1 : 0) | (_reads << 1)));
        if (_readFrom is { } from)
        {
            writer.Write(from);
            _reader.Write(writer);
        }
        writer.WriteByte((byte)_crashes);
        writer.WriteByte((byte)_collections);
        if (_options.CollectionsMax > 0)
        {
            _collector.Write(writer);
        }
    }

    /// <inheritdoc/>
    public void Read(ref StateReader reader)
    {
        for (var i = 0; i < _proposers.Length; i++)
        {
            if (reader.ReadBool())
            {
                _clients[i] = new Client(default, _options.Changes[i].Length, _options.AttemptsPerProposer);
                var anew = new StateReader(_newProposer);
                _proposers[i].Read(ref anew);
            }
            else
            {
                _clients[i] = new Client((char)reader.ReadByte(), reader.ReadByte(), reader.ReadByte());
                _proposers[i].Read(ref reader);
            }
        }
        _history.Read(ref reader);
        var bits = reader.ReadByte();
        (_readFrom, _reads) = (null, bits >> 1);
        if ((bits & 1) != 0)
        {
            _readFrom = reader.ReadBallot();
            _reader.Read(ref reader);
        }
        _crashes = reader.ReadByte();
        _collections = reader.ReadByte();
        if (_options.CollectionsMax > 0)
        {
            _collector.Read(ref reader);
        }
        foreach (var acceptor in _acceptors)
        {
            acceptor.Read(ref reader);
        }
        _pool.Read(ref reader);
    }

    /// <summary>Whether a proposer will never send anything again, so that its memory has no effect.</summary>
    private bool IsOver(int proposer) => _clients[proposer].Pending == 0
        && (_clients[proposer].Begun == _options.Changes[proposer].Length
            || _clients[proposer].Attempts == _options.AttemptsPerProposer);
}
