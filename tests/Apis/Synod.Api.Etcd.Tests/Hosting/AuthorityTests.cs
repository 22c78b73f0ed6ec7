using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Tests;

/// <summary>
/// Requests are written as raw HTTP/2 frames, because no client library sends every form of a header on demand.
/// </summary>
public sealed class AuthorityTests
{
    private const byte HeadersFrame = 1;
    private const byte SettingsFrame = 4;
    private const byte ContinuationFrame = 9;
    private const byte EndStream = 1;
    private const byte EndHeaders = 4;

    /// <summary>The static table's index of <c>:status: 200</c>.</summary>
    private const byte StatusOk = 0x88;

    /// <summary>A literal of <c>:authority</c> that enters the dynamic table, where index 62 then names it.</summary>
    private const byte IndexedLiteral = 0x41;

    private const byte FirstDynamicIndex = 0x80 | 62;

    /// <summary><c>http://127.0.0.1:2379</c> in HPACK's Huffman code, with its length.</summary>
    private static readonly byte[] s_huffmanUrl =
        [0x8f, 0x9d, 0x29, 0xae, 0xe3, 0x0c, 0x04, 0x4e, 0xae, 0x05, 0xc0, 0xb8, 0x6e, 0x09, 0x97, 0x5f];

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("#initially=[127.0.0.1:2379]")]
    [InlineData("127.0.0.1:2379/")]
    [InlineData("http://127.0.0.1:2379")]
    [InlineData("127.0.0.1:2379,127.0.0.1:2380")]
    [InlineData("ipv4:127.0.0.1:1,127.0.0.1:2")]
    [InlineData("/run/relay.sock")]
    [InlineData("%2Frun%2Frelay.sock")]
    [InlineData("user@host:2379")]
    [InlineData("host:port")]
    [InlineData("host:")]
    [InlineData(":2379")]
    [InlineData("[::1")]
    [InlineData("[::1]:2379")]
    [InlineData("zweitausend-\u00fcber")]
    [InlineData("a b\tc")]
    [InlineData("")]
    public async Task Any_authority_is_served(string authority)
    {
        await using var api = await RunningApi.OpenAsync();
        using var connection = await RawConnection.OpenAsync(api.Address);
        await connection.SendRequestAsync(1, [IndexedLiteral, .. Text(authority)]);
        Assert.Equal(StatusOk, await connection.AnswerAsync(1));
        // A later request names the authority by its index in the dynamic table.
        await connection.SendRequestAsync(3, [FirstDynamicIndex]);
        Assert.Equal(StatusOk, await connection.AnswerAsync(3));
    }

    [Fact]
    public async Task A_request_without_an_authority_or_with_only_a_host_is_served()
    {
        await using var api = await RunningApi.OpenAsync();
        using var connection = await RawConnection.OpenAsync(api.Address);
        await connection.SendRequestAsync(1, []);
        Assert.Equal(StatusOk, await connection.AnswerAsync(1));
        await connection.SendRequestAsync(3, [], [0x00, .. Text("host"), .. Text("#initially=[x]")]);
        Assert.Equal(StatusOk, await connection.AnswerAsync(3));
    }

    [Fact]
    public async Task An_authority_in_huffman_code_and_split_over_frames_is_served()
    {
        await using var api = await RunningApi.OpenAsync();
        using var connection = await RawConnection.OpenAsync(api.Address);
        byte[] authority = [IndexedLiteral, .. s_huffmanUrl];
        await connection.SendRequestAsync(1, authority);
        Assert.Equal(StatusOk, await connection.AnswerAsync(1));
        await connection.SendRequestAsync(3, authority, firstFrameBytes: 7);
        Assert.Equal(StatusOk, await connection.AnswerAsync(3));
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task Curl_and_grpcio_are_served_with_an_authority_that_is_no_host()
    {
        await using var api = await RunningApi.OpenAsync();
        var curl = await Tool.RunAsync("curl", "curl",
        [
            "-s", "--http2-prior-knowledge", "-H", "Host: #initially=[127.0.0.1:2379]",
            "-w", "%{http_code}", api.Address + "/version",
        ]);
        Assert.EndsWith("200", curl.Output, StringComparison.Ordinal);
        var port = new Uri(api.Address).Port;
        var python = await PythonEtcd3.RunAsync(api.Address, $"""
            import grpc
            from etcd3.etcdrpc import rpc_pb2, rpc_pb2_grpc
            for target, authority in (('ipv4:127.0.0.1:{port},127.0.0.1:{port}', None), ('127.0.0.1:{port}', 'a/b')):
                options = [('grpc.default_authority', authority)] if authority else []
                kv = rpc_pb2_grpc.KVStub(grpc.insecure_channel(target, options))
                print(kv.Range(rpc_pb2.RangeRequest(key=b'a'), timeout=20).count)
            """);
        Assert.Equal(["0", "0"], python.Lines);
    }

    /// <summary>Encodes a string for HPACK without Huffman code.</summary>
    private static byte[] Text(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return [(byte)bytes.Length, .. bytes];
    }

    private sealed class RawConnection : IDisposable
    {
        private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        private readonly CancellationTokenSource _deadline = new(Deadlines.Call);

        public static async Task<RawConnection> OpenAsync(string address)
        {
            var connection = new RawConnection();
            await connection._socket.ConnectAsync(IPAddress.Loopback, new Uri(address).Port);
            await connection._socket.SendAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
            await connection.SendAsync(SettingsFrame, 0, 0, []);
            return connection;
        }

        /// <summary>Sends a read of one key.</summary>
        public async Task SendRequestAsync(
            int stream, byte[] authority, byte[]? last = null, int? firstFrameBytes = null)
        {
            byte[] block =
            [
                0x83, 0x86, // :method POST, :scheme http
                .. authority,
                0x04, .. Text("/etcdserverpb.KV/Range"), // :path
                0x0f, 0x10, .. Text("application/grpc"), // content-type
                .. last ?? [],
            ];
            var first = firstFrameBytes ?? block.Length;
            await SendAsync(HeadersFrame, first == block.Length ? EndHeaders : (byte)0, stream, block[..first]);
            if (first < block.Length)
            {
                await SendAsync(ContinuationFrame, EndHeaders, stream, block[first..]);
            }
            await SendAsync(0, EndStream, stream, [0, 0, 0, 0, 3, 0x0a, 1, (byte)'a']);
        }

        /// <summary>Returns the first byte of the response headers, which encodes the status.</summary>
        public async Task<byte> AnswerAsync(int stream)
        {
            while (true)
            {
                var header = await ReadAsync(9);
                var payload = await ReadAsync((header[0] << 16) | (header[1] << 8) | header[2]);
                var ofStream = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5));
                if (ofStream == stream)
                {
                    Assert.Equal(HeadersFrame, header[3]); // A reset is frame type 3.
                    return payload[0];
                }
                Assert.NotEqual(7, header[3]); // The connection was closed by the server.
            }
        }

        public void Dispose()
        {
            _socket.Dispose();
            _deadline.Dispose();
        }

        private async Task SendAsync(byte type, byte flags, int stream, byte[] payload)
        {
            var frame = new byte[9 + payload.Length];
            BinaryPrimitives.WriteInt32BigEndian(frame, (payload.Length << 8) | type);
            frame[4] = flags;
            BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
            payload.CopyTo(frame, 9);
            await _socket.SendAsync(frame, _deadline.Token);
        }

        private async Task<byte[]> ReadAsync(int length)
        {
            var bytes = new byte[length];
            for (var read = 0; read < length;)
            {
                var more = await _socket.ReceiveAsync(bytes.AsMemory(read), _deadline.Token);
                Assert.NotEqual(0, more);
                read += more;
            }
            return bytes;
        }
    }
}
