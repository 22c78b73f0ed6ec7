using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Synod.Api.S3.Protocol;
using Synod.Hosting.Http;
using Synod.Transport.Tests.World;

namespace Synod.Api.S3.Tests;

/// <summary>An upload that its client gives up is normal, so Kestrel must find nothing to warn of.</summary>
public sealed class AbortedUploadTests(RunningStore store) : IClassFixture<RunningStore>
{
    private const string Warning = "drain";

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_reset_causes_no_warning()
    {
        var bucket = await store.NewBucketAsync();
        for (var i = 0; i < 200; i++)
        {
            using var client = await BeginUploadAsync(store.Port, bucket, "Expect: 100-continue\r\n");
            await client.ReceiveAsync(new byte[100]); // The node reads the body now.
            client.Close(timeout: 0);
        }
        Assert.Equal("404 NoSuchKey", await store.ReadAsync($"/{bucket}/k"));
        Assert.Equal(0, store.HostLog.CountOf(Warning));
    }

    [Fact]
    public async Task An_idle_upload_gets_its_error_without_a_warning()
    {
        var (log, api) = (new CollectedLog(static () => { }), new IdleApi());
        await using (var host = new HttpHost(new HttpHostOptions { ListenUrls = [] }, log))
        {
            host.Add(api);
            await host.StartAsync();
            using var client = await BeginUploadAsync(api.Port, "b", "");
            using var answer = new StreamReader(new NetworkStream(client));
            Assert.Equal("HTTP/1.1 400 Bad Request", await answer.ReadLineAsync());
        }
        Assert.Equal(0, log.CountOf(Warning));
    }

    private static async Task<Socket> BeginUploadAsync(int port, string bucket, string headers)
    {
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, port);
        await client.SendAsync(
            Encoding.ASCII.GetBytes($"PUT /{bucket}/k HTTP/1.1\r\nHost: s3\r\nContent-Length: 1000\r\n{headers}\r\n"));
        return client;
    }

    /// <summary>Lets the idle timeout pass during the first read.</summary>
    private sealed class IdleApi : IDedicatedHttpApi
    {
        public int Port { get; } = TestPorts.Take();

        public IReadOnlyList<string> ListenUrls => [$"http://127.0.0.1:{Port}"];

        public bool WaivesCertificates => false;

        public async Task ServeAsync(HttpContext http)
        {
            var time = new ManualTime();
            using var call = new S3Call(http, null!, new(), null!, new(), time, null!);
            var reading = call.ReadBodyAsync(new byte[10]).AsTask();
            time.Advance(TimeSpan.FromMinutes(1));
            http.Response.StatusCode = S3Exception.From((await Record.ExceptionAsync(() => reading))!)!.Status;
        }

        public void Dispose()
        {
            // It holds nothing.
        }
    }
}
