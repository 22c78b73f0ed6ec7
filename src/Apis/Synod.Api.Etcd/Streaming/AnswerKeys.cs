using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;

namespace Synod.Api.Etcd.Streaming;

/// <summary>Adds keys to an answer: the first ones as copies, and the others as <see cref="StreamedParts"/>.</summary>
/// <remarks>A read that has paused passes its hold, because a new one would not keep its versions.</remarks>
internal readonly struct AnswerKeys(
    PooledBuffer answer, OrderedStore store, int field, bool withoutValues, VersionHold? hold = null) : IKeyValueSink
{
    /// <inheritdoc/>
    public void Take(in KeyValueView keyValue)
    {
        var bytes = ProtobufWriter.SizeOfMessage(field, KeyValueCodec.Length(keyValue));
        if (answer.TryReserveCopy(bytes))
        {
            var window = new ProtobufWindow(answer.Append(bytes));
            KeyValueCodec.Write(ref window, field, keyValue);
            return;
        }
        answer.Stream(store.Holds, hold).AddKey(answer.Length, field, keyValue, withoutValues, bytes);
        if (answer.IsTooLong)
        {
            throw new AnswerTooLargeException(long.MaxValue);
        }
    }
}
