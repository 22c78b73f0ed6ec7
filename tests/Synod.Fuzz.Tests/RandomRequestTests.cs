using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Synod.Fuzz.Clients;

namespace Synod.Fuzz.Tests;

/// <summary>Changed requests cause no internal error, logged error or hang. The node serves afterwards.</summary>
[Trait("Category", "Slow")]
public sealed class RandomRequestTests(RunningNode node) : IClassFixture<RunningNode>
{
    private const int PartsMax = 24;

    [Fact]
    public async Task S3_answers_changed_requests_and_keeps_serving()
    {
        var target = new S3Target();
        var setup = S3Scripts.SeedOf(S3Scripts.Setup);
        await node.RunAsync(
            Mutations.Of([.. target.Seeds()], target.Words, 200),
            input => Task.FromResult(SendToS3(setup).Length > 0 && SendToS3(input).All(IsSuccess)));
        var answers = SendToS3(S3Scripts.SeedOf("PUT /after|PUT /after/k\n\nvalue|GET /after/k"));
        Assert.EndsWith("\r\n\r\nvalue", answers[2], StringComparison.Ordinal);

        static bool IsSuccess(string answer) => answer.StartsWith("HTTP/1.1 2", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_gateway_answers_changed_requests_and_keeps_serving()
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new Uri($"http://127.0.0.1:{node.EtcdPort}/v3/"),
            Timeout = RunningNode.Patience,
        };
        // Only bodies change, so that no request adds a member or turns authentication on.
        // A watch and a campaign are left out, because they may wait for other clients.
        var requests = GatewayTarget.KeyScripts.SelectMany(static script => script.Split('|'))
            .Select(static request => request.Split(' ', 2))
            .Where(static request => request[0] is not ("watch" or "election/campaign")).ToList();
        var bodies = requests.ConvertAll(static request => Encoding.UTF8.GetBytes(request[1]));
        var sent = 0;
        await node.RunAsync(Mutations.Of(bodies, new GatewayTarget().Words, 1000), async body =>
        {
            var route = requests[sent++ % requests.Count][0];
            using var answer = await client.PostAsync(route, new ByteArrayContent(body));
            if (answer.StatusCode == HttpStatusCode.InternalServerError)
            {
                Assert.DoesNotMatch(GatewayTarget.InternalError, await answer.Content.ReadAsStringAsync());
            }
            return answer.IsSuccessStatusCode;
        });
        using var put = await client.PostAsync("kv/put", new StringContent("""{"key":"YWZ0ZXI=","value":"b2s="}"""));
        using var range = await client.PostAsync("kv/range", new StringContent("""{"key":"YWZ0ZXI="}"""));
        Assert.Contains("\"value\":\"b2s=\"", await range.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ZEO_answers_changed_requests_or_closes_the_connection_and_keeps_serving()
    {
        var target = new ZeoTarget();
        await node.RunAsync(
            Mutations.Of([.. target.Seeds()], target.Words, 200),
            input => Task.FromResult(SendToZeo(Parts.Split(input, PartsMax))));
        Assert.True(SendToZeo(ZeoScripts.CommitOf(oid: 0x5eed_5eed)));
    }

    private string[] SendToS3(byte[] input)
    {
        List<string> answers = [];
        var id = "";
        foreach (var part in Parts.Split(input, PartsMax))
        {
            if (S3Request.Parse(Encoding.Latin1.GetString(part).Replace(S3Scripts.LastId, id)) is not { } request)
            {
                continue;
            }
            using var connection = RunningNode.Connect(node.S3Port);
            var head = $"{request.Method} {request.Target} HTTP/1.1\r\nconnection:close\r\n"
                + $"content-length:{request.Body.Length.ToString(CultureInfo.InvariantCulture)}\r\n"
                + string.Concat(request.Headers.Select(static header => $"{header.Name}:{header.Value}\r\n"));
            connection.Write([.. Encoding.UTF8.GetBytes(head + "\r\n"), .. request.Body]);
            var answer = new StreamReader(connection, Encoding.Latin1).ReadToEnd();
            Assert.Matches(@"^HTTP/1\.1 ([234]\d\d|501) ", answer);
            answers.Add(answer);
            id = S3Scripts.IdIn(answer) ?? id;
        }
        return [.. answers];
    }

    /// <summary>Waits for the answer to each request. Returns false after an error or a disconnection.</summary>
    private bool SendToZeo(IEnumerable<byte[]> messages)
    {
        using var connection = RunningNode.Connect(node.ZeoPort);
        var answers = new ZeoAnswers();
        try
        {
            connection.Write(ZeoScripts.Framed([.. "M5"u8]));
            Assert.Equal("M5"u8, ReadZeoMessage(connection));
            foreach (var message in messages.Prepend(ZeoScripts.Register))
            {
                connection.Write(ZeoScripts.Framed(answers.WithLastTid(message)));
                while (ZeoAnswers.IsAwaited(message) && !answers.Take(ReadZeoMessage(connection)))
                {
                }
            }
            return !answers.HasError;
        }
        catch (IOException e) when (e.InnerException is not SocketException { SocketErrorCode: SocketError.TimedOut })
        {
            return false;
        }
    }

    private static byte[] ReadZeoMessage(NetworkStream connection)
    {
        var length = new byte[sizeof(int)];
        connection.ReadExactly(length);
        var message = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        connection.ReadExactly(message);
        return message;
    }
}
