using Synod.KeyValue.Commands;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>
/// The command <c>txn</c>: changes several keys at once if all of them have the expected versions. Each step has a word
/// and its own frames: <c>check key version</c>, <c>put key value lease</c>, <c>delete key</c>.
/// </summary>
internal sealed class TransactionCommand(StoreCalls calls, ZeroMqApiOptions options)
{
    private const string Usage =
        "the steps of txn are: check, key, version; put, key, value, lease or nothing; delete, key";

    public Command Command => new("txn", ", steps", 2, options.RequestFramesMax, Run);

    private void Run(Request request)
    {
        List<(int At, long Number)> checks = [];
        List<(int At, long Number)> changes = [];
        for (var at = 0; at < request.Count;)
        {
            var word = request[at].Span;
            var isCheck = word.SequenceEqual("check"u8);
            var frames = isCheck ? 3 : word.SequenceEqual("put"u8) ? 4 : word.SequenceEqual("delete"u8) ? 2 : 0;
            if (frames == 0 || at + frames > request.Count)
            {
                throw new BadRequestException(Usage);
            }
            var number = frames > 2 ? request.Number(at + frames - 1, Usage, absent: isCheck ? null : 0) : 0;
            (isCheck ? checks : changes).Add((at, number));
            at += frames;
        }
        calls.Change(request, writer =>
        {
            writer.Txn(new TxnShape(checks.Count, changes.Count, 0));
            foreach (var (at, version) in checks)
            {
                writer.Compare(KeyCommands.HasVersion(request[at + 1].Span, version));
            }
            foreach (var (at, lease) in changes)
            {
                var key = request[at + 1].Span;
                if (request[at].Span[0] == (byte)'d')
                {
                    writer.DeleteRange(new DeleteOperation { Key = key });
                }
                else
                {
                    writer.Put(new PutOperation { Key = key, Value = request[at + 2].Span, Lease = lease });
                }
            }
        });
    }
}
