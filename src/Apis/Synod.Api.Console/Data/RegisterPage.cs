using System.Buffers.Text;
using Microsoft.AspNetCore.Http;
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

    public static async Task ServeAsync(HttpContext http, IRegisterNode? node)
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
        var scan = new Scan(Convert.FromBase64String(prefix), Convert.FromBase64String(from));
        if (key is null)
        {
            node.Submit(scan);
        }
        else
        {
            scan.Reads.Add(new Read(Convert.FromBase64String(key), int.MaxValue));
            scan.Ended.SetResult(null);
        }
        var failure = await scan.Ended.Task.ConfigureAwait(false);
        scan.Reads.ForEach(node.Submit);
        var failures = await Task.WhenAll(scan.Reads.Select(static read => read.Ended.Task)).ConfigureAwait(false);
        await ((failure ?? failures.Max()) is { } why
            ? Answers.Error(http, StatusCodes.Status503ServiceUnavailable, $"The registers cannot be read: {why}.")
            : Answers.Json(
                http, new RegisterPage([.. scan.Reads.Select(static r => r.Row).OfType<RegisterRow>()], scan.Next)))
            .ConfigureAwait(false);
    }

    private sealed class Scan(byte[] prefix, byte[] from) : ScanRequest(prefix, from, RowsMax)
    {
        public TaskCompletionSource<RegisterFailure?> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<Read> Reads { get; } = [];

        public string? Next { get; private set; }

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next)
        {
            Reads.AddRange(keys.Select(static key => new Read(key.ToArray(), StartBytesMax)));
            Next = next is { } first ? Convert.ToBase64String(first.Span) : null;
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
