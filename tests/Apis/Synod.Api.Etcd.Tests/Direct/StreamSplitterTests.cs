using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Engine.Requests;
using Synod.Hosting.Http;
using Synod.Hosting.Security;
using Synod.Protocol.Etcd.Http2;
using static Synod.Api.Etcd.Tests.Direct.RequestFrames;

namespace Synod.Api.Etcd.Tests.Direct;

/// <summary>The splitter without sockets and without Kestrel.</summary>
public sealed class StreamSplitterTests : IAsyncLifetime, IConnectionOwner
{
    private readonly SingleNode _node = new();
    private readonly StandingTime _time = new();
    private readonly RequestFrames _frames = new();
    private readonly AutoResetEvent _ended = new(false);
    private readonly ConcurrentQueue<Action> _actions = new();
    private readonly EtcdApiOptions _options = new();
    private readonly HttpHost _host;
    private readonly ApiServices _services;
    private StreamSplitter _splitter;

    public StreamSplitterTests()
    {
        _host = new HttpHost(new HttpHostOptions { ListenUrls = [] }, NullLoggerFactory.Instance, _time);
        var authenticator = new Authenticator(_node, new AuthenticationOptions(), _time, NullLogger.Instance);
        _services = new ApiServices(_node, authenticator, _options, _host, NullLogger.Instance);
        _splitter = Open();
    }

    [Fact]
    public void A_usual_call_never_reaches_Kestrel()
    {
        (string, string)[] usual =
            [("grpc-timeout", "1H"), ("hasleader", "true"), ("te", "trailers"), ("user-agent", "grpc-go/1.60 (linux)")];
        Assert.True(IsDirect(1, _frames.Block(PutPath, more: usual)));
        WaitForCalls();
        Assert.Equal(
            [FrameType.Headers, FrameType.Data, FrameType.Headers],
            Parse(_splitter.ToClient.Written).Select(frame => frame.Header.Type));
        Assert.Equal(1, _node.Writes);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(-1, 0)]
    [InlineData(1, 0)]
    public void A_call_with_a_length_is_direct_and_runs_only_if_that_is_right(int error, int writes)
    {
        var put = PutOf("k", []);
        var length = FormattableString.Invariant($"{put.Length + error}");
        _frames.Call(1, _frames.Block(PutPath, more: ("content-length", length)), put);
        _splitter.FromClient(_frames.Take());
        WaitForCalls();
        Assert.Equal(
            writes == 0 ? FrameType.RstStream : FrameType.Headers, Parse(_splitter.ToClient.Written)[0].Header.Type);
        Assert.Equal((0, writes), (_splitter.ToKestrel.Length, _node.Writes));
    }

    [Theory]
    [InlineData("grpc-timeout", "")]
    [InlineData("grpc-timeout", "1234567890S")]
    [InlineData("token", "not.valid")]
    [InlineData("authorization", "Bearer not.valid")]
    [InlineData("hasleader", "true")]
    public void Kestrel_decides_about_a_call_that_might_be_refused(string name, string value)
    {
        _node.LoseLeader();
        Assert.False(IsDirect(1, _frames.Block(PutPath, more: (name, value))));
        Assert.True(IsDirect(3, _frames.Block(PutPath)));
    }

    [Theory]
    [InlineData(":path", RangePath)]
    [InlineData(":authority", "after a regular field")]
    [InlineData(":unknown", "x")]
    [InlineData("Upper-Case", "x")]
    [InlineData("", "x")]
    [InlineData("name", "two\r\nlines")]
    [InlineData("connection", "close")]
    [InlineData("te", "gzip")]
    public void A_malformed_call_reaches_neither_the_node_nor_Kestrel(string name, string value)
    {
        _frames.Call(1, _frames.Block(PutPath, more: (name, value)), PutOf("k", []));
        _splitter.FromClient(_frames.Take());
        WaitForCalls();
        Assert.Equal(FrameType.RstStream, Parse(_splitter.ToClient.Written).Single().Header.Type);
        Assert.Equal((0, 0), (_splitter.ToKestrel.Length, _node.Writes));
    }

    [Fact]
    public void Refused_headers_are_decoded_in_limited_parts()
    {
        _frames.Bytes.Headers(1, LongField(), endsStream: true);
        for (var stream = 3; stream < 200; stream += 2)
        {
            _frames.Bytes.Headers(stream, LatestField(20), endsStream: true);
        }
        _splitter.FromClient(_frames.Take());
        Assert.InRange(Parse(_splitter.ToClient.Written).Count, 1, 2);
    }

    [Fact]
    public void Kestrel_gets_a_call_now_and_then_so_that_it_does_not_close_the_connection()
    {
        Assert.True(IsDirect(1, _frames.Block(PutPath)));
        _time.Shift = StreamSplitter.KestrelCallInterval;
        Assert.False(IsDirect(3, _frames.Block(PutPath)));
        Assert.True(IsDirect(5, _frames.Block(PutPath)));
    }

    [Fact]
    public void No_call_is_direct_after_the_client_was_told_the_last_stream()
    {
        var kestrel = new PooledBuffer();
        kestrel.GoAway(0, Http2Error.None, []);
        _splitter.FromKestrel(kestrel.Written);
        _splitter.Fill();
        Assert.False(IsDirect(1, _frames.Block(PutPath)));
    }

    [Fact]
    public void Unread_responses_count_towards_the_limit_of_direct_calls_until_they_are_reset()
    {
        for (var call = 0; call < DirectCalls.OpenMax; call++)
        {
            Assert.True(IsDirect(1 + (2 * call), _frames.Block(PutPath)));
        }
        _splitter.ToClient.Append(ClientOutput.FullBytes);
        WaitForCalls();
        Assert.False(IsDirect(10_001, _frames.Block(PutPath)));
        _frames.Bytes.Reset(1, Http2Error.Cancel);
        _splitter.FromClient(_frames.Take());
        _splitter.Fill();
        Assert.True(IsDirect(10_003, _frames.Block(PutPath)));
    }

    [Fact]
    public void Headers_have_a_limit_before_and_after_decoding()
    {
        _frames.Bytes.Headers(1, new byte[RequestHead.BytesMax + 1], endsStream: false);
        AssertClosedWith(Http2Error.EnhanceYourCalm, _splitter.FromClient);

        _splitter = Open();
        _frames.Bytes.Headers(1, [.. LongField(), .. LatestField(100)], endsStream: false);
        AssertClosedWith(Http2Error.EnhanceYourCalm, _splitter.FromClient);
    }

    [Fact]
    public void Compressed_headers_are_expanded_only_as_fast_as_Kestrel_reads_them()
    {
        _frames.Bytes.Headers(1, LongField(), endsStream: true);
        for (var stream = 3; stream < 200; stream += 2)
        {
            _frames.Bytes.Headers(stream, LatestField(7), endsStream: true);
        }
        for (var rest = _frames.Take(); rest.Length > 0; _splitter.ToKestrel.Clear())
        {
            rest = rest[_splitter.FromClient(rest)..];
            Assert.InRange(_splitter.ToKestrel.Length, 1, StreamSplitter.KestrelFullBytes + RequestHead.BytesMax);
        }
    }

    [Fact]
    public void Trailers_that_Kestrel_does_not_see_must_be_short()
    {
        _frames.Bytes.Headers(1, LongField(), endsStream: true);
        _frames.Bytes.Headers(1, LatestField(2), endsStream: true);
        AssertClosedWith(Http2Error.Protocol, _splitter.FromClient);
    }

    [Fact]
    public void Settings_that_wait_for_their_acknowledgement_have_a_limit()
    {
        for (var count = 0; count < KestrelRelay.UnacknowledgedMax; count++)
        {
            _frames.Bytes.Frame(FrameType.Settings, 0, 0, []);
        }
        AssertClosedWith(Http2Error.EnhanceYourCalm, _splitter.FromClient);
    }

    [Fact]
    public void Small_frames_of_Kestrel_share_one_turn()
    {
        for (var count = 0; count < 100; count++)
        {
            _frames.Bytes.Frame(FrameType.Data, 0, 1, new byte[50]);
        }
        var events = _frames.Take();
        var output = new ClientOutput();
        var relay = new KestrelRelay(output, new PooledBuffer());
        relay.Take(new FrameHeader(0, FrameType.Settings, 0, 0), []);
        Parse(events).ForEach(frame => relay.Take(frame.Header, frame.Payload));
        Assert.Equal(Progress.Done, relay.SendNext(output));
    }

    [Fact]
    public void Kestrel_gets_no_data_after_its_reset_although_the_reset_still_waits()
    {
        _frames.Bytes.Headers(1, _frames.Block(PutPath, KestrelType), endsStream: false);
        _splitter.FromClient(_frames.Take());
        _frames.Bytes.Reset(1, Http2Error.None);
        _splitter.FromKestrel(_frames.Take());
        _splitter.ToKestrel.Clear();
        _frames.Bytes.Frame(FrameType.Data, 0, 1, [1]);
        _splitter.FromClient(_frames.Take());
        Assert.Equal(0, _splitter.ToKestrel.Length);
    }

    [Theory]
    [InlineData(Http2Error.None, false)]
    [InlineData(Http2Error.Protocol, true)]
    public void Direct_calls_are_answered_after_a_graceful_end_of_Kestrel(uint code, bool closesAtOnce)
    {
        _frames.Bytes.Headers(1, _frames.Block(PutPath), endsStream: false);
        _splitter.FromClient(_frames.Take());
        _frames.Bytes.GoAway(0, code, []);
        _splitter.FromKestrel(_frames.Take());
        _splitter.KestrelEnded();
        _splitter.Fill();
        Assert.Equal(closesAtOnce, _splitter.IsClosed);
        _frames.Bytes.Frame(FrameType.Data, FrameFlags.EndStream, 1, PutOf("k", []));
        _splitter.FromClient(_frames.Take());
        WaitForCalls();
        Assert.True(_splitter.IsClosed);
        Assert.Equal(!closesAtOnce, Parse(_splitter.ToClient.Written).Exists(frame => frame.Header.StreamId == 1));
    }

    [Fact]
    public void Data_of_Kestrel_waits_for_the_window_after_a_graceful_end()
    {
        for (var count = 0; count < 4; count++)
        {
            _frames.Bytes.Frame(FrameType.Data, 0, 1, new byte[FrameReader.FrameBytesMax]);
        }
        _frames.Bytes.GoAway(1, Http2Error.None, []);
        _splitter.FromKestrel(_frames.Take());
        _splitter.KestrelEnded();
        _splitter.Fill();
        Assert.False(_splitter.IsClosed);
        _splitter.ToClient.Clear();
        _frames.Bytes.WindowUpdate(0, 1);
        _splitter.FromClient(_frames.Take());
        _splitter.Fill();
        Assert.True(_splitter.IsClosed);
        Assert.Equal(
            [FrameType.Data, FrameType.GoAway], Parse(_splitter.ToClient.Written).Select(frame => frame.Header.Type));
    }

    [Fact]
    public void Frames_of_Kestrel_that_wait_have_a_limit()
    {
        _frames.Bytes.Headers(1, new byte[KestrelRelay.HeldBytesMax], endsStream: false);
        AssertClosedWith(Http2Error.EnhanceYourCalm, _splitter.FromKestrel);
    }

    [Fact]
    public void A_header_block_of_Kestrel_is_sent_only_when_it_is_complete()
    {
        _frames.Bytes.Headers(1, new byte[FrameReader.FrameBytesMax + 1], endsStream: false);
        var block = _frames.Take();
        var taken = _splitter.FromKestrel(block.AsSpan(..^1));
        _splitter.Fill();
        Assert.Equal(0, _splitter.ToClient.Length);
        _splitter.FromKestrel(block.AsSpan(taken));
        _splitter.Fill();
        Assert.Equal(block, _splitter.ToClient.Written.ToArray());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Damaged_input_never_throws_and_leaves_no_call_or_memory_behind()
    {
        var (valid, starts) = Conversation();
        const int Seeds = 5_000;
        var closed = 0;
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var bytes = valid.ToArray();
            for (var changes = random.Next(1, 4); changes > 0; changes--)
            {
                // Most bytes are values, so the changes are near the starts of frames.
                var at = Math.Min(starts[random.Next(starts.Count)] + random.Next(random.Next(60)), bytes.Length - 1);
                bytes[at] = (byte)(random.Next(2) == 0 ? random.Next(1 << random.Next(9)) : bytes[at] ^ 1);
            }
            _splitter = Open();
            var end = random.Next(4) == 0 ? random.Next(bytes.Length) : bytes.Length;
            for (int taken = 0, arrived = 0; arrived < end;)
            {
                arrived = Math.Min(end, arrived + random.Next(1, 1 << random.Next(1, 17)));
                taken += _splitter.FromClient(bytes.AsSpan(taken..arrived));
                _splitter.Fill();
            }
            closed += _splitter.IsClosed ? 1 : 0;
            _splitter.Close();
            WaitForCalls();
            Parse(_splitter.ToClient.Written);
            AssertValidForKestrel(Parse(_splitter.ToKestrel.Written));
            Assert.Equal(_options.RequestsBytesMax, _services.Direct.Limits.Requests.FreeBytes);
        }
        Assert.InRange(closed, Seeds / 10, Seeds * 9 / 10);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _services.Dispose();
        await _host.DisposeAsync();
        _node.Dispose();
        _ended.Dispose();
    }

    void IConnectionOwner.CallsEnded(bool isWrite) => _ended.Set();

    void IConnectionOwner.Run(Action action) => _actions.Enqueue(action);

    /// <summary>Kestrel must be able to decode all headers alone, and must get data only for its own streams.</summary>
    private static void AssertValidForKestrel(List<(FrameHeader Header, byte[] Payload)> frames)
    {
        var opened = new HashSet<int>();
        var decoder = new HpackDecoder(0);
        var fields = new IgnoredFields();
        var block = new List<byte>();
        foreach (var (header, payload) in frames)
        {
            Assert.True(header.Type != FrameType.Data || opened.Contains(header.StreamId));
            if (header.Type is FrameType.Headers or FrameType.Continuation)
            {
                opened.Add(header.StreamId);
                block.AddRange(payload);
                if (header.Has(FrameFlags.EndHeaders))
                {
                    decoder.Decode(block.ToArray(), ref fields);
                    block.Clear();
                }
            }
        }
    }

    /// <summary>Valid frames of every type, and the position of each.</summary>
    private (byte[] Bytes, List<int> Starts) Conversation()
    {
        var to = _frames.Bytes;
        _frames.Setting(SettingId.InitialWindowSize, 100);
        _frames.Call(1, _frames.Block(PutPath, more: ("grpc-timeout", "5S")), PutOf("k", [1]));
        _frames.Call(3, [.. _frames.Block(RangePath, KestrelType), 0x01, 0x84, 0x1c, 0x64, 0x89, 0x7f], RangeOf("k"));
        to.Frame(FrameType.Headers, FrameFlags.Padded | FrameFlags.Priority, 5, [1, 0, 0, 0, 0, 1, 0]);
        to.Frame(FrameType.Continuation, FrameFlags.EndHeaders, 5, _frames.Block(RangePath));
        to.Frame(FrameType.Data, FrameFlags.Padded, 5, [1, .. RangeOf("k")[..6], 0]);
        to.WindowUpdate(5, 1000);
        to.Frame(FrameType.Data, 0, 5, RangeOf("k").AsSpan(6));
        to.Headers(5, [], endsStream: true);
        to.WindowUpdate(0, 1000);
        to.Frame(FrameType.Ping, 0, 0, new byte[8]);
        to.Headers(7, _frames.Block(PutPath), endsStream: false);
        foreach (var part in PutOf("large", new byte[100_000]).Chunk(FrameReader.FrameBytesMax).SkipLast(2))
        {
            to.Frame(FrameType.Data, 0, 7, part);
        }
        to.Reset(7, Http2Error.Cancel);
        var bytes = _frames.Take();
        List<int> starts = [0];
        Parse(bytes).ForEach(frame => starts.Add(starts[^1] + FrameHeader.Bytes + frame.Header.Length));
        return (bytes, starts);
    }

    /// <summary>Returns a splitter whose two sides have sent their settings.</summary>
    private StreamSplitter Open()
    {
        var splitter = new StreamSplitter(_services.Direct, Caller.Anonymous, this);
        var settings = new PooledBuffer();
        settings.Frame(FrameType.Settings, 0, 0, []);
        splitter.FromKestrel(settings.Written);
        splitter.FromClient(settings.Written);
        splitter.ToClient.Clear();
        splitter.ToKestrel.Clear();
        return splitter;
    }

    private bool IsDirect(int stream, byte[] block)
    {
        _splitter.ToKestrel.Clear();
        _frames.Call(stream, block, PutOf("k", []));
        _splitter.FromClient(_frames.Take());
        return _splitter.ToKestrel.Length == 0;
    }

    private void WaitForCalls()
    {
        for (_splitter.Fill(); _services.Direct.Methods.Any(method => method.Method.Running > 0); _splitter.Fill())
        {
            Assert.True(_ended.WaitOne(Deadlines.Call));
        }
        while (_actions.TryDequeue(out var action))
        {
            action(); // The timer of a call has fired.
        }
    }

    private void AssertClosedWith(uint code, Func<ReadOnlySpan<byte>, int> take)
    {
        take(_frames.Take());
        Assert.True(_splitter.IsClosed);
        var (header, payload) = Parse(_splitter.ToClient.Written).Single();
        Assert.Equal((FrameType.GoAway, code), (header.Type, (uint)payload[7]));
    }

    private readonly struct IgnoredFields : IHeaderSink
    {
        public void Field(scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> value)
        {
        }
    }
}
