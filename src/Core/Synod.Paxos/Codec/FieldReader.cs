namespace Synod.Paxos.Codec;

internal sealed class FieldReader(ReadOnlyMemory<byte> bytes) : Fields
{
    private ReadOnlyMemory<byte> _rest = bytes;

    private delegate T Reading<T>(ref StateReader reader);

    public bool IsAtEnd => _rest.IsEmpty;

    public override ulong Of(ulong number) => Read(static (ref reader) => reader.ReadNumber());

    public override Value Of(Value value) => Read(static (ref reader) => reader.ReadValue());

    public override object OneOf(Layout[] layouts, object? item)
    {
        var kind = Of(0UL);
        var layout = Array.Find(layouts, layout => layout.Kind == kind)
            ?? throw new FormatException($"The kind {kind} is unknown. A later release may have written the frame.");
        return layout.Pass(this, null);
    }

    private T Read<T>(Reading<T> read)
    {
        var reader = new StateReader(_rest);
        try
        {
            var field = read(ref reader);
            _rest = _rest[reader.Position..];
            return field;
        }
        catch (InvariantViolatedException e)
        {
            throw new FormatException("A field of the frame is incomplete or malformed.", e);
        }
    }
}
