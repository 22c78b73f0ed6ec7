using System.Buffers.Text;
using Microsoft.AspNetCore.Http;
using Synod.Hosting.Audit;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Console.Data;

/// <summary>A register with the beginning of its payload.</summary>
internal sealed record RegisterRow(byte[] Key, byte[] Start, int Bytes, ulong Version, double? SecondsToLive);

/// <summary>Registers in the order of their keys, and the key at which the next page begins.</summary>
/// <remarks>That key is a Base64 string, because the generated serializer writes a null array as "".</remarks>
internal sealed record RegisterPage(IReadOnlyList<RegisterRow> Registers, string? Next)
{
    private const int RowsMax = 25;
    private const int StartBytesMax = 200;

    public static async Task ServeAsync(
        HttpContext http, IRegisterNode? node, ReadableRegisters readable, AuditClient client)
    {
        var (prefix, from) = (http.Request.Query["prefix"].ToString(), http.Request.Query["from"].ToString());
        var key = (string?)http.Request.Query["key"];
        if (node is null || !Base64.IsValid(prefix) || !Base64.IsValid(from) || !Base64.IsValid(key))
        {
            await (node is null
                ? Answers.Error(http, StatusCodes.Status404NotFound, "This node has no registers.")
                : Answers.Error(http, StatusCodes.Status400BadRequest, "prefix, from and key must be Base64."))
                .ConfigureAwait(false);
            return;
        }
        if (key is null)
        {
            await ListAsync(http, node, readable, Convert.FromBase64String(prefix), Convert.FromBase64String(from))
                .ConfigureAwait(false);
        }
        else if (Convert.FromBase64String(key) is var name && readable.Contains(name))
        {
            await AnswerAsync(http, node, [new Read(name, int.MaxValue)], next: null).ConfigureAwait(false);
        }
        else
        {
            client.Denied(http.Request.Method, AuditObject.Of("page", http.Request.Path.Value));
            await Answers.Error(http, StatusCodes.Status403Forbidden, "Your user may not read this key.")
                .ConfigureAwait(false);
        }
    }

    /// <summary>A page ends early where the user's keys end. Its next key never names a key of another user.</summary>
    private static async Task ListAsync(
        HttpContext http, IRegisterNode node, ReadableRegisters readable, byte[] prefix, byte[] from)
    {
        if (FirstFrom(from.AsSpan().SequenceCompareTo(prefix) > 0 ? from : prefix) is not { } first)
        {
            await Answers.Json(http, new RegisterPage([], null)).ConfigureAwait(false);
            return;
        }
        var scan = new Scan(prefix, first);
        node.Submit(scan);
        if (await scan.Ended.Task.ConfigureAwait(false) is { } failure)
        {
            await RefuseAsync(http, failure).ConfigureAwait(false);
            return;
        }
        var reads = scan.Keys.Where(key => readable.Contains(key)).Select(static key => new Read(key, StartBytesMax));
        await AnswerAsync(http, node, [.. reads], scan.Next is null ? null : FirstFrom(scan.Next))
            .ConfigureAwait(false);

        byte[]? FirstFrom(byte[] key) =>
            readable.FirstFrom(key) is { } found && found.AsSpan().StartsWith(prefix) ? found : null;
    }

    private static async Task AnswerAsync(HttpContext http, IRegisterNode node, List<Read> reads, byte[]? next)
    {
        reads.ForEach(node.Submit);
        var failures = await Task.WhenAll(reads.Select(static read => read.Ended.Task)).ConfigureAwait(false);
        var page = new RegisterPage(
            [.. reads.Select(static read => read.Row).OfType<RegisterRow>()],
            next is null ? null : Convert.ToBase64String(next));
        await (failures.Max() is { } failure ? RefuseAsync(http, failure) : Answers.Json(http, page))
            .ConfigureAwait(false);
    }

    private static Task RefuseAsync(HttpContext http, RegisterFailure failure) =>
        Answers.Error(http, StatusCodes.Status503ServiceUnavailable, $"The registers cannot be read: {failure}.");

    private sealed class Scan(byte[] prefix, byte[] from) : ScanRequest(prefix, from, RowsMax)
    {
        public TaskCompletionSource<RegisterFailure?> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<byte[]> Keys { get; } = [];

        public byte[]? Next { get; private set; }

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next)
        {
            Keys.AddRange(keys.Select(static key => key.ToArray()));
            Next = next?.ToArray();
            Ended.SetResult(null);
        }

        public override void Fail(RegisterFailure failure) => Ended.SetResult(failure);
    }

    private sealed class Read(byte[] key, int bytesMax) : ReadRequest(key)
    {
        public TaskCompletionSource<RegisterFailure?> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Null if the register was deleted after the scan.</summary>
        public RegisterRow? Row { get; private set; }

        public override void Done(in RegisterView state)
        {
            Row = state.Payload is not { } payload ? null : new RegisterRow(
                Key.ToArray(), payload[..Math.Min(payload.Length, bytesMax)].ToArray(), payload.Length,
                state.Version, state.TimeToLive?.TotalSeconds);
            Ended.SetResult(null);
        }

        public override void Fail(RegisterFailure failure) => Ended.SetResult(failure);
    }
}
