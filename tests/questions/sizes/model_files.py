"""Loads the text of a model from a file of its own."""

from conclave.loading.find_model import find_model


def model_of(source, folder):
    path = folder / f"model_{len([*folder.iterdir()])}.py"
    path.write_text(source)
    return find_model(str(path))()
