"""Where words may stand beside arrows."""

from __future__ import annotations

from conclave.command.reports.sequence.labels import LINE_HEIGHT, Label, OccupancyMap, Point, Rect


def test_labels_collide_where_they_overlap() -> None:
    one = Label("abc", Point(0, 10), "start")
    assert one.area.padded(2).overlaps(Label("abc", Point(10, 15), "start").area)
    assert one.area.padded(2).overlaps(Label("abc", Point(30, 10), "end").area)
    assert not one.area.padded(2).overlaps(Label("abc", Point(40, 10), "start").area)
    assert not one.area.padded(2).overlaps(Label("abc", Point(0, 30), "middle").area)


def test_label_collides_with_overlapping_areas() -> None:
    label = Label("abc", Point(0, 10), "start")
    assert label.area.overlaps(Rect(10, 0, 50, 5))
    assert not label.area.overlaps(Rect(30, 0, 50, 5))
    assert not label.area.overlaps(Rect(10, 20, 50, 25))


def test_label_area_covers_all_lines() -> None:
    one, two = Label("abc", Point(0, 10), "end").area, Label("abc\nabcdef", Point(0, 10), "end").area
    assert (two.top, two.right) == (one.top, one.right)
    assert two.bottom - one.bottom == LINE_HEIGHT
    assert two.left == 2 * one.left


def test_a_line_crosses_an_area_where_it_runs_through_its_inside() -> None:
    area = Rect(0, 0, 20, 10)
    assert area.is_crossed(Point(-10, -5), Point(30, 12))
    assert area.is_crossed(Point(5, -20), Point(5, 30))
    assert area.is_crossed(Point(30, 5), Point(-10, 5))
    assert not area.is_crossed(Point(-10, 0), Point(30, 0))
    assert not area.is_crossed(Point(-10, 14), Point(30, 30))
    assert not area.is_crossed(Point(30, 0), Point(40, 30))
    assert not area.is_crossed(Point(5, -20), Point(5, -10))


def test_area_is_free_without_boxes_and_lines() -> None:
    ground = OccupancyMap()
    ground.occupy(Rect(0, 0, 10, 100))
    ground.add_line((Point(20, 0), Point(20, 300), Point(200, 300)))
    assert ground.is_free(Rect(11, 90, 19, 95))
    assert ground.is_free(Rect(0, 101, 19, 299))
    assert not ground.is_free(Rect(5, 90, 19, 95))
    assert not ground.is_free(Rect(15, 200, 25, 210))
    assert ground.has_only_lines(Rect(15, 200, 25, 210))
    assert not ground.is_free(Rect(100, 290, 110, 310))
