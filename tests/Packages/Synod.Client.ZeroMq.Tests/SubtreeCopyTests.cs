using System.Globalization;
using Synod.Protocol.ZeroMq;

namespace Synod.Client.ZeroMq.Tests;

/// <summary>
/// A copy that follows a store through connections which lose messages. The losses are those of ZeroMQ's sockets: a PUB
/// socket drops messages for a slow or new subscriber, and a connection that breaks loses everything on its way.
/// </summary>
public sealed class SubtreeCopyTests
{
    private const int Servers = 3;
    private const int Steps = 1000;

    [Fact]
    [Trait("Category", "Slow")]
    public void A_copy_is_always_the_state_of_its_revision_and_reports_each_change_once()
    {
        var (applied, gaps, known) = (0, 0, 0);
        for (var seed = 0; seed < 100; seed++)
        {
            var run = new Run(seed);
            for (var step = 0; step < Steps; step++)
            {
                run.Step();
            }
            run.Finish();
            applied += run.Applied;
            gaps += run.Gaps;
            known += run.Known;
        }
        // The run is of no use if something of this never happened.
        Assert.True(applied > 1000 && gaps > 100 && known > 1000, $"{applied} applied, {gaps} gaps, {known} known");
    }

    /// <summary>One client, and servers that have applied the same history up to different revisions.</summary>
    private sealed class Run(int seed)
    {
        private readonly Random _random = new(seed);
        private readonly List<(string Key, string? Value)> _history = [("", null)];
        private readonly int[] _appliedBy = new int[Servers];
        private readonly SubtreeCopy _copy = new();
        private readonly SortedDictionary<string, string> _reported = new(StringComparer.Ordinal);
        private readonly Queue<byte[]> _underWay = new();
        private int _server;
        private int _lastSent;
        private long _lastReported;

        public int Applied { get; private set; }

        public int Gaps { get; private set; }

        public int Known { get; private set; }

        public void Step()
        {
            switch (_random.Next(10))
            {
                case 0 or 1:
                    Change();
                    break;
                case 2 or 3:
                    var server = _random.Next(Servers);
                    _appliedBy[server] = _random.Next(_appliedBy[server], _history.Count);
                    break;
                case 4 or 5 or 6:
                    Send();
                    break;
                case 7 when _random.Next(10) == 0:
                    ChangeServer();
                    break;
                case 8 when _random.Next(10) == 0 && _underWay.Count > 0:
                    _underWay.Dequeue(); // A full queue drops a message in the middle of the stream.
                    break;
                default:
                    Receive();
                    break;
            }
            Judge();
        }

        /// <summary>The store never deletes a key that does not exist. Each value is unique.</summary>
        private void Change()
        {
            var key = "k" + _random.Next(5);
            var exists = _history.FindLast(change => change.Key == key).Value is not null;
            _history.Add((key, exists && _random.Next(3) == 0 ? null : $"v{_history.Count}"));
        }

        /// <summary>Without losses, the copy reaches the last revision.</summary>
        public void Finish()
        {
            Array.Fill(_appliedBy, _history.Count - 1);
            for (var round = 0; _copy.Revision < _history.Count - 1; round++)
            {
                Assert.True(round < 10 * _history.Count, "the copy does not catch up");
                Send();
                Receive();
                Judge();
            }
        }

        /// <summary>The server sends the next change, or a heartbeat if there is none.</summary>
        private void Send()
        {
            if (_lastSent > _appliedBy[_server])
            {
                return; // The server is behind its client, so it has nothing to tell yet.
            }
            var revision = _lastSent;
            var previous = _lastSent;
            var writer = new MessageWriter();
            writer.Frame("topic"u8);
            do
            {
                revision++;
            }
            while (revision <= _appliedBy[_server] && !IsInSubtree(revision));
            var isHeartbeat = revision > _appliedBy[_server];
            revision = isHeartbeat ? _appliedBy[_server] : revision;
            writer.Number(previous);
            writer.Number(revision);
            if (!isHeartbeat)
            {
                var (key, value) = _history[revision];
                writer.Frame(value is null ? "delete"u8 : "put"u8);
                writer.Frame(((Frame)key).Bytes.Span);
                writer.Frame(((Frame)(value ?? "")).Bytes.Span);
            }
            _lastSent = revision;
            _underWay.Enqueue(writer.End().ToArray());
        }

        private void Receive()
        {
            if (!_underWay.TryDequeue(out var bytes))
            {
                return;
            }
            using var parser = new MessageParser(int.MaxValue, 10);
            ReadOnlyMemory<byte> input = bytes;
            Assert.True(parser.TryRead(ref input, out var message));
            List<KeyUpdate> changes = [];
            switch (_copy.Take(message, changes))
            {
                case UpdateEffect.Applied:
                    Applied++;
                    break;
                case UpdateEffect.Known:
                    Known++;
                    break;
                default:
                    Gaps++;
                    TakeSnapshot(changes);
                    break;
            }
            Report(changes);
        }

        /// <summary>The client subscribes at another server from its own revision on, or the history is gone.</summary>
        private void ChangeServer()
        {
            _server = _random.Next(Servers);
            _underWay.Clear();
            var isCompacted = _random.Next(4) == 0;
            _lastSent = isCompacted ? Math.Max((int)_copy.Revision + 1, _appliedBy[_server]) : (int)_copy.Revision;
        }

        /// <summary>A snapshot is linearizable: it has everything that any server has applied.</summary>
        private void TakeSnapshot(List<KeyUpdate> changes)
        {
            var revision = _random.Next(_appliedBy.Max(), _history.Count);
            _copy.Replace(
                revision,
                StateAt(revision).Select(
                    pair => KeyValuePair.Create((Frame)pair.Key, new VersionedValue(pair.Value, 1))),
                changes);
            // The client subscribes again.
            _underWay.Clear();
            _lastSent = revision;
        }

        private void Report(List<KeyUpdate> changes)
        {
            foreach (var (revision, key, value) in changes)
            {
                Assert.True(revision >= _lastReported);
                _lastReported = revision;
                Assert.NotEqual(_reported.GetValueOrDefault(key.ToString()), value?.ToString());
                if (value is { } present)
                {
                    _reported[key.ToString()] = present.ToString();
                }
                else
                {
                    _reported.Remove(key.ToString());
                }
            }
        }

        private void Judge()
        {
            var expected = StateAt((int)_copy.Revision);
            Assert.Equal(expected, _copy.Keys.Select(pair => KeyValuePair.Create(pair.Key, pair.Value.ToString())));
            Assert.Equal(expected, _reported);
        }

        private bool IsInSubtree(int revision) => _history[revision].Key != "k0";

        private SortedDictionary<string, string> StateAt(int revision)
        {
            var state = new SortedDictionary<string, string>(StringComparer.Ordinal);
            for (var at = 1; at <= revision; at++)
            {
                var (key, value) = _history[at];
                if (IsInSubtree(at) && value is not null)
                {
                    state[key] = value;
                }
                else
                {
                    state.Remove(key);
                }
            }
            return state;
        }
    }

    [Fact]
    public void The_topic_names_the_revision_and_the_prefix()
    {
        var copy = new SubtreeCopy { Origin = 3 };
        copy.Replace(17, [], []);
        Assert.Equal("17@3 config/", copy.TopicOf("config/").ToString());
        Assert.Equal(17L.ToString(CultureInfo.InvariantCulture), ((Frame)17).ToString());
    }
}
