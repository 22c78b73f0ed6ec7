using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Outcomes;

/// <summary>Copies the results of a range read, as far as the meter allows.</summary>
internal readonly struct KeyValueList(OutcomeMeter meter) : IKeyValueSink
{
    public List<StoredKeyValue> All { get; } = [];

    /// <inheritdoc/>
    public void Take(in KeyValueView keyValue)
    {
        meter.Name(keyValue.Number);
        if (!meter.TryTake(OutcomeMeter.SizeOf(keyValue.Key.Length, keyValue.ValueLength)))
        {
            return;
        }
        try
        {
            All.Add(new StoredKeyValue(in keyValue));
        }
        catch (OutOfMemoryException)
        {
            meter.Refuse();
        }
    }
}
