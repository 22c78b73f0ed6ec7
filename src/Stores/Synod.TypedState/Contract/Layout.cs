using System.Text;
using System.Text.Json.Nodes;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Contract;

/// <summary>
/// The <see cref="ValueShape"/> list of a format as a tree. It needs no type of the application, so it also serves for
/// the formats of other versions.
/// </summary>
internal sealed class Layout
{
    /// <param name="values">The places. Without any, the layout accepts each value and changes none.</param>
    /// <param name="path">The place at the top of the tree.</param>
    public Layout(IReadOnlyList<ValueShape> values, string path = RowPath.Root)
        : this(
            values.FirstOrDefault(value => value.Path == path) ?? new(path, ValueShape.Converted),
            values.Where(value => value.IsWithin(path)).ToLookup(static value => RowPath.ParentOf(value.Path)),
            null)
    {
    }

    private Layout(ValueShape shape, ILookup<string, ValueShape> parts, Layout? outer)
    {
        Shape = shape;
        Outer = outer;
        Name = RowPath.NameOf(shape.Path) ?? shape.Path[RowPath.ParentOf(shape.Path).Length..].Trim('(', ')');
        Utf8Name = Encoding.UTF8.GetBytes(Name);
        Scalars = new AllowedScalars(shape);
        Discriminator = shape.Discriminator;
        Content = this;
        for (var same = outer; same is not null; same = same.Outer)
        {
            Content = same.Shape.Path == shape.SameAs ? same : Content;
        }
        var inner = parts[shape.Path].Select(part => new Layout(part, parts, this)).ToList();
        var isStored = inner.Where(static each => RowPath.NameOf(each.Shape.Path) is not null)
            .ToLookup(static each => each.Shape.IsStored);
        Properties = [.. isStored[true]];
        Calculations = [.. isStored[false].Select(static each => each.Name)];
        Subtypes = [.. inner.Where(static each => each.Shape.Type == ValueShape.Subtype)];
        Item = inner.Find(each => each.Shape.Path == shape.Path + RowPath.Items);
        IsObject = shape.Kind is ValueShape.Object or ValueShape.Subtype && shape.SameAs is null;
    }

    public ValueShape Shape { get; }

    /// <summary>The name of its property, or the discriminator's value for its subtype.</summary>
    public string Name { get; }

    public byte[] Utf8Name { get; }

    /// <summary>The layout that has its parts: itself, or the outer one for a type inside itself.</summary>
    public Layout Content { get; }

    public bool IsObject { get; }

    public Layout[] Properties { get; }

    public string? Discriminator { get; }

    public Layout[] Subtypes { get; }

    public Layout? Item { get; }

    public AllowedScalars Scalars { get; }

    /// <summary>The properties that a version without the contract has calculated, and has written anyway.</summary>
    private string[] Calculations { get; }

    private Layout? Outer { get; }

    private bool HasParts => Content.IsObject || Content.Item is not null;

    /// <param name="json">A value.</param>
    /// <param name="allowsUnknown">Whether open objects may have further properties.</param>
    /// <returns>Null if the value fits.</returns>
    public Mismatch? FirstMismatchIn(ReadOnlySpan<byte> json, bool allowsUnknown = true) =>
        new LayoutCheck(json, allowsUnknown).Check(this);

    /// <summary>
    /// Gives absent properties their defaults, and drops the results of calculations. It moves a discriminator to the
    /// start of its object, where the serializer needs it.
    /// </summary>
    public void Complete(JsonNode? value)
    {
        var layout = Content;
        if (layout.Item is { } item && value is not null)
        {
            RowPath.Find(value, RowPath.Root + RowPath.Items).ForEach(item.Complete);
        }
        else if (value is JsonObject members && layout.IsObject && layout.SubtypeOf(members) is { } subtype)
        {
            if (layout.Discriminator is { } discriminator && members.IndexOf(discriminator) > 0)
            {
                var name = members[discriminator];
                members.Remove(discriminator);
                members.Insert(0, discriminator, name);
            }
            subtype.CompleteProperties(members);
        }
    }

    /// <summary>The objects in a value, outer ones first. The caller may change the one that it has just got.</summary>
    public IEnumerable<LaidObject> ObjectsIn(JsonNode? value)
    {
        Stack<(Layout Layout, JsonNode? Node)> rest = new([(Content, value)]);
        while (rest.TryPop(out var next))
        {
            var (layout, node) = next;
            if (layout.Item is { } item && node is not null)
            {
                RowPath.Find(node, RowPath.Root + RowPath.Items).ForEach(each => rest.Push((item.Content, each)));
            }
            else if (node is JsonObject members && layout.IsObject && layout.SubtypeOf(members) is { } subtype)
            {
                yield return new(subtype, members, layout.Discriminator);
                foreach (var property in subtype.Properties)
                {
                    rest.Push((property.Content, members[property.Name]));
                }
            }
        }
    }

    /// <summary>Null if the object names an unknown subtype.</summary>
    public Layout? SubtypeOf(JsonObject members) =>
        Discriminator is not null && members[Discriminator] is { } name ? SubtypeNamed(name.ToString()) : this;

    public Layout? SubtypeNamed(string name) => Array.Find(Subtypes, subtype => subtype.Name == name)?.Content;

    public bool Has(string property) => Array.Exists(Properties, each => each.Name == property);

    private void CompleteProperties(JsonObject members)
    {
        foreach (var name in Calculations)
        {
            members.Remove(name);
        }
        foreach (var property in Properties)
        {
            if (property.Shape.Default is { } json && !members.ContainsKey(property.Name))
            {
                members.Add(property.Name, JsonNode.Parse(json));
            }
            if (property.HasParts)
            {
                property.Complete(members[property.Name]);
            }
        }
    }
}

/// <summary>An object in a value.</summary>
/// <param name="Layout">That of its subtype.</param>
/// <param name="Members">Its properties.</param>
/// <param name="Discriminator">The property that names its subtype, or null.</param>
internal sealed record LaidObject(Layout Layout, JsonObject Members, string? Discriminator)
{
    public List<string> UnknownNames =>
        [.. Members.Select(static member => member.Key).Where(name => name != Discriminator && !Layout.Has(name))];
}
