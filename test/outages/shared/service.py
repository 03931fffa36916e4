"""The Flask application, the log and the switch that the Python services share."""

import os
import sys

IS_BROKEN = os.environ.get("FORM") == "broken"


def log(line: str) -> None:
    sys.stdout.write(" ".join(line.split()) + "\n")
    sys.stdout.flush()


def serve(routes: dict, threads: int = 64) -> None:
    """Serves routes such as "GET /orders". A handler returns the JSON of the response. If it raises, the status is 503."""
    # A worker that has no routes starts faster without these imports.
    import flask
    import waitress

    app = flask.Flask("api")

    def respond():
        route = flask.request.endpoint
        log(f"received {route}")
        try:
            body = routes[route]()
        except Exception as error:
            log(f"finished {route} 503 {type(error).__name__}: {error}")
            return {"error": "unavailable"}, 503
        log(f"finished {route} 200")
        return body

    for route in routes:
        method, path = route.split()
        app.add_url_rule(path, route, respond, methods=[method])
    host = os.environ.get("LISTEN", "127.0.0.1")
    server = waitress.create_server(app, host=host, port=int(os.environ["PORT"]), threads=threads, connection_limit=900)
    log("started")
    server.run()
