namespace Synod.Paxos.Codec;

internal sealed class FieldWriter(StateWriter writer) : Fields
{
    public override ulong Of(ulong number)
    {
        writer.WriteNumber(number);
        return number;
    }

    public override Value Of(Value value)
    {
        writer.Write(value);
        return value;
    }

    public override object OneOf(Layout[] layouts, object? item)
    {
        var type = item?.GetType();
        var layout = Array.Find(layouts, layout => layout.Type == type)
            ?? throw new FormatException($"{type} is neither a message nor a durable record of Synod.Paxos.");
        writer.WriteNumber(layout.Kind);
        return layout.Pass(this, item);
    }
}
