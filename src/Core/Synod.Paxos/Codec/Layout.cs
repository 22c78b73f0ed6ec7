namespace Synod.Paxos.Codec;

/// <summary>The number of a type in frames, and the function that passes its <see cref="Fields"/> in order.</summary>
internal sealed record Layout(byte Kind, Type Type, Func<Fields, object?, object> Pass)
{
    public static Layout For<T>(byte kind, Func<Fields, T, T> pass)
        where T : struct => new(kind, typeof(T), (fields, item) => pass(fields, item is T given ? given : default));
}
